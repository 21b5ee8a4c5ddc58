// Names and arguments of the kernels that resize images. The build writes this file from assembly/.
export const imageArguments = {
  image_add: ['width', 'height', 'first', 'rows', 'toWidth', 'toHeight', 'pixels', 'line', 'sums'],
  image_add_wide: ['width', 'height', 'first', 'rows', 'toWidth', 'toHeight', 'pixels', 'line', 'sums'],
  image_floats: ['n', 'channels', 'white', 'sums', 'to'],
  image_bytes: ['n', 'channels', 'sums', 'to'],
} as const;
