// Stop words: function words that say nothing about the topic of a text. Compiled for this library by part of speech.
// All are in lower case and keep their apostrophes.
import { maxBy } from '../../base/lists.ts';

const english = [
  // articles, pronouns, determiners
  'a an the this that these those i me my mine myself we us our ours ourselves you your yours',
  'yourself yourselves he him his himself she her hers herself it its itself they them their',
  'theirs themselves one ones oneself who whom whose which what whatever whichever whoever',
  'all any anybody anyone anything both each either every everybody everyone everything few',
  'fewer less many more most much neither no nobody none nothing other others another own same',
  'several some somebody someone something such',
  // prepositions and conjunctions
  'about above across after against along amid among amongst around as at before behind below',
  'beneath beside besides between beyond but by concerning despite down during except for from',
  'in inside into like near of off on onto out outside over past per regarding since than through',
  'throughout till to toward towards under underneath unless until unto up upon via whereas',
  'whether while with within without and or nor so yet because although though if lest once',
  // auxiliary verbs
  'am is are was were be been being have has had having do does did doing done can could may',
  'might must shall should will would ought cannot',
  "isn't aren't wasn't weren't haven't hasn't hadn't don't doesn't didn't can't couldn't mustn't",
  "shan't shouldn't won't wouldn't i'm you're he's she's it's we're they're i've you've we've",
  "they've i'd you'd he'd she'd we'd they'd i'll you'll he'll she'll we'll they'll that's there's",
  "here's what's who's where's how's let's",
  // adverbs of place, time, degree and of sentences
  'here there where when why how then thence thus therefore hence now again also already always',
  'almost away back else enough even ever everywhere far further furthermore however indeed',
  'instead just least likewise maybe meanwhile moreover mostly namely nearly nevertheless never',
  'not nonetheless nowhere often only otherwise perhaps quite rather really seldom sometimes',
  'somewhat somewhere soon still therein thereby thereof together too very well whence wherever',
  'whereby wherein hereby herein yes',
];

const german = [
  'der die das den dem des ein eine einer einem einen eines dieser diese dieses diesem diesen jener jene jenes jeder jede',
  'jedes jedem jeden mancher manche welcher welche welches welchem welchen solche solcher kein keine keiner keinem keinen',
  'ich mich mir mein meine meiner meinem meinen du dich dir dein deine er ihn ihm sein seine seiner seinem seinen sie ihr',
  'ihre ihrer ihrem ihren ihnen es wir uns unser unsere unserem unseren euch euer eure man sich selbst wer wen wem was',
  'etwas nichts alle alles allem allen aller beide beiden viel viele vielen wenig wenige mehr einige einigen andere anderen',
  'in im ins an am ans auf aus bei beim bis durch für gegen hinter mit nach neben ohne seit über um unter von vom vor',
  'während wegen zu zum zur zwischen und oder aber sondern denn doch dass daß ob weil wenn als wie obwohl damit sowie',
  'bin bist ist sind seid war waren wäre wären sei gewesen habe hast hat haben hatte hatten hätte hätten gehabt werde wird',
  'werden wurde wurden würde würden worden kann können konnte konnten könnte muss müssen musste soll sollen sollte will',
  'wollen wollte darf dürfen mag möchte nicht auch noch nur schon sehr so da dann dort hier hin her immer jetzt nun wieder',
  'wo woher wohin warum wann also sonst etwa ganz gar mal ja nein zwar dabei dazu daran darauf daraus dafür davon',
];
const french = [
  "le la les l'un un une des du de au aux ce cet cette ces mon ma mes ton ta tes son sa ses notre nos votre vos leur leurs",
  'je me moi tu te toi il elle on se soi lui nous vous ils elles eux en y qui que quoi dont où quel quelle quels quelles',
  'lequel laquelle tout toute tous toutes aucun aucune autre autres même mêmes chaque plusieurs quelque quelques rien',
  'à dans par pour sur sous sans avec avant après chez contre depuis dès entre jusque pendant vers selon et ou mais donc',
  'or ni car si comme quand lorsque puisque parce afin est sont suis es sommes êtes était étaient étais été être sera seront',
  'serait soit a ai as avons avez ont avait avaient avoir eu aura auront aurait fait faire peut peuvent pouvait doit doivent',
  "ne pas plus moins très trop peu bien aussi encore déjà toujours jamais ici là alors puis ainsi cela ça c'est d'un d'une",
  "qu'il qu'elle qu'on n'est s'est j'ai l'on ceci celui celle ceux celles non oui",
];
const spanish = [
  'el la los las lo un una unos unas de del al este esta estos estas ese esa esos esas aquel aquella eso esto mi mis tu tus su',
  'sus nuestro nuestra nuestros nuestras yo me mí tú te ti él ella ello se sí nos nosotros vosotros os ellos ellas usted ustedes',
  'le les que qué quien quién quienes cual cuál cuales cuyo donde dónde cuando cuándo como cómo cuanto todo toda todos todas',
  'otro otra otros otras mismo misma algo alguien algún alguna algunos algunas nada nadie ningún ninguna cada mucho mucha',
  'muchos muchas poco pocos más menos a ante bajo con contra desde durante en entre hacia hasta para por según sin sobre tras',
  'y e o u pero sino ni si porque pues aunque es son soy eres somos era eran fue fueron ser sido sea está están estaba estar',
  'estoy ha han he hemos había habían haber hay hizo hacer puede pueden tiene tienen tener no también muy ya aún así ahora',
  'aquí allí entonces siempre nunca solo sólo tan tanto',
];
const italian = [
  'il lo la i gli le un uno una di del dello della dei degli delle a al allo alla ai agli alle da dal dalla dai dalle in nel',
  'nello nella nei nelle su sul sulla sui sulle con per tra fra questo questa questi queste quello quella quelli quelle mio mia',
  'tuo tua suo sua suoi sue nostro nostra vostro loro io me mi tu te ti lui lei si noi ci voi vi essi che chi cui quale quali',
  'quanto dove quando come perché ogni tutto tutta tutti tutte altro altra altri altre stesso stessa qualche alcuni alcune nulla',
  'niente molto molti poco più meno e ed o ma anche se però quindi né è sono sei siamo era erano essere stato stata sia fu ha ho',
  "hanno hai abbiamo aveva avevano avere fa fare può possono deve non già ancora sempre mai qui là così poi ora solo l'ha c'è",
];
const portuguese = [
  'o a os as um uma uns umas de do da dos das ao aos à às em no na nos nas num numa por pelo pela pelos pelas para com sem sob',
  'sobre entre até desde contra este esta estes estas esse essa esses essas aquele aquela isto isso aquilo meu minha teu tua seu',
  'sua seus suas nosso nossa eu me mim tu te ti ele ela eles elas se nós vós você vocês lhe lhes que quem qual quais cujo onde',
  'quando como quanto todo toda todos todas outro outra outros outras mesmo mesma algo alguém algum alguma alguns algumas nada',
  'ninguém nenhum nenhuma cada muito muita muitos muitas pouco mais menos e ou mas nem porque pois embora é são sou somos era',
  'eram foi foram ser sido seja está estão estava estar há tem têm tinha ter havia haver fazer pode podem não também já ainda',
  'sempre nunca aqui ali lá assim então agora só tão',
];
const dutch = [
  'de het een deze dit die dat mijn jouw zijn haar ons onze jullie hun ik me mij jij je jou hij hem zij ze wij we u zich zelf',
  'wie wat welke welk waar wanneer hoe waarom elk elke ieder iedere alle alles andere ander iets niets iemand niemand veel',
  'weinig meer minder enkele in op aan bij met van voor door over onder naar uit tot tegen tussen tijdens zonder na om te en of',
  'maar want dus omdat als dan toen terwijl hoewel is ben bent was waren geweest heb hebt heeft hebben had hadden word wordt',
  'worden werd werden kan kunnen kon konden moet moeten moest zal zullen zou zouden wil willen wilde mag doen doet niet geen ook',
  'nog al wel zeer heel zo er hier daar nu altijd nooit weer alleen',
];

const lists = { english, german, french, spanish, italian, portuguese, dutch };
export type Language = keyof typeof lists;
export const languages = Object.keys(lists) as readonly Language[];

export const isLanguage = (name: string): name is Language => Object.hasOwn(lists, name);

/** True if the option `stopWords` names a file. */
export const isStopWordFile = (value: unknown): value is string =>
  typeof value === 'string' && value !== 'none' && !isLanguage(value);

export const listStopWords = (language: Language): readonly string[] => [
  ...new Set(lists[language].flatMap((part) => part.split(' '))),
];

/** Distinct stop words needed to choose a language other than English. One is too few: "door" is also Dutch. */
const MIN_DISTINCT_STOP_WORDS = 4;

/** The language with the most distinct stop words among `words`; English if there are too few. */
export function detectLanguage(words: readonly string[]): Language {
  const distinct = new Set(words);
  const counts = languages.map((language) => {
    return listStopWords(language).filter((word) => distinct.has(word)).length;
  });
  const maxCount = maxBy(counts);
  return maxCount < MIN_DISTINCT_STOP_WORDS ? 'english' : languages[counts.indexOf(maxCount)]!;
}
