// Shows the curves of the selected class.
const select = document.querySelector<HTMLSelectElement>('#class');
select?.addEventListener('change', () => {
  for (const part of document.querySelectorAll<HTMLElement>('.curves')) {
    part.hidden = part.id !== `class-${select.value}`;
  }
});
