/* The page's own texts: [English, Portuguese]. The engine and the tasks bring theirs in both languages. */
import { addWords, language } from "../../../lab/lesson/ui/words.js";

const WORDS = {
  // The header
  views: ["The parts of this page", "As partes desta página"],
  moreControls: ["More controls", "Mais controles"],
  exercise: ["Exercise", "Exercício"],
  algorithm: ["Algorithm", "Algoritmo"],
  anyAlgorithm: ["Any algorithm", "Qualquer algoritmo"],
  language: ["Programming language", "Linguagem de programação"],
  open: ["Open", "Abrir"],
  download: ["Download", "Baixar"],
  seed: ["Seed", "Semente"],
  seedHelp: [
    "A whole number. Another seed tries other runs.",
    "Um número inteiro. Outra semente testa outras execuções.",
  ],
  badSeed: [
    "Not run: the seed must be a whole number.",
    "Não executado: a semente deve ser um número inteiro.",
  ],
  run: ["▶ Run", "▶ Executar"],
  stop: ["■ Stop", "■ Parar"],
  noStorage: [
    "This browser cannot store your code. Use “Download” before you close or reload the page.",
    "Este navegador não consegue guardar o seu código. Use “Baixar” antes de fechar ou recarregar a página.",
  ],

  // The course
  course: ["Course", "Curso"],
  courseTitle: ["The exercises of a semester", "Os exercícios de um semestre"],
  courseText: [
    "Watch the scene, and then write the algorithm. The points are those of your last run in this browser.",
    "Assista à cena e depois escreva o algoritmo. Os pontos são os da sua última execução neste navegador.",
  ],
  notTried: ["not tried yet", "ainda sem tentativa"],

  // The texts
  task: ["Task", "Enunciado"],
  guide: ["How to write a node", "Como escrever um nó"],
  tutorial: ["Tutorial", "Tutorial"],
  result: ["Result", "Resultado"],
  about: ["Licences", "Licenças"],
  skeletonIsReady: [
    "The editor has the skeleton. Complete it, and test it:",
    "O esqueleto já está no editor. Complete-o e teste:",
  ],
  runCode: ["▶ Run this code", "▶ Executar este código"],
  ownAlgorithm: [
    "You must write this algorithm: {0}. The task has a section about it.",
    "Você deve escrever este algoritmo: {0}. O enunciado tem uma seção sobre ele.",
  ],
  lastLevel: [
    "Only the levels up to {0} count, and all of these are required.",
    "Só contam os níveis até {0}, e todos eles são obrigatórios.",
  ],
  ownPoints: ["The points for each guarantee", "Os pontos de cada garantia"],
  bundled: [
    "This page runs on your computer, and sends nothing to a server. It contains the following software.",
    "Esta página roda no seu computador e não envia nada a nenhum servidor. Ela contém o software a seguir.",
  ],

  // The files
  border: ["The border to the editor", "A divisa com o editor"],
  code: ["Your code", "Seu código"],
  keys: [
    "Ctrl-Enter runs. Tab indents; Esc and then Tab leaves the editor.",
    "Ctrl-Enter executa. Tab indenta; Esc e depois Tab sai do editor.",
  ],
  newFile: ["New file", "Novo arquivo"],
  removeFile: ["Remove", "Remover"],
  restore: ["Back to the skeleton", "Voltar ao esqueleto"],
  askName: ["The name of the new file:", "Nome do novo arquivo:"],
  badName: [
    "“{0}” is no name for a file. Use letters, digits and _, as in {1}.",
    "“{0}” não serve como nome de arquivo. Use letras, algarismos e _, como em {1}.",
  ],
  askRemove: ["Remove {0}?", "Remover {0}?"],
  removed: [
    "{0} is removed. To get it back, add a file of that name, and press “Earlier code”.",
    "{0} foi removido. Para recuperá-lo, crie um arquivo com esse nome e clique em “Código anterior”.",
  ],
  askReplace: ["Replace your code in {0}?", "Substituir o seu código em {0}?"],
  replaced: [
    "{0} has new code. “Earlier code” brings back the old code.",
    "{0} tem código novo. “Código anterior” traz o antigo de volta.",
  ],
  bringBack: ["Earlier code", "Código anterior"],
  broughtBack: [
    "This is earlier code of {0}. Other versions: {1}. “Earlier code” shows them in turn.",
    "Este é um código anterior de {0}. Outras versões: {1}. “Código anterior” mostra uma de cada vez.",
  ],
  leftOut: [
    "Left out, because it has another node than the one that ran: {0}.",
    "Ficou de fora, porque contém um nó diferente do que foi executado: {0}.",
  ],
  opened: ["Opened: {0}.", "Aberto: {0}."],
  notOpened: [
    "Not opened: {0}. This page runs {1}, in files of at most 1 MiB.",
    "Não foi aberto: {0}. Esta página executa {1}, em arquivos de até 1 MiB.",
  ],
  downloaded: ["Hand in {0}.", "Entregue {0}."],
  next: ["Next step (F8)", "Próximo passo (F8)"],
  previous: ["Previous step (Shift-F8)", "Passo anterior (Shift-F8)"],

  // A run
  notRun: [
    "“Run” tries your node on a simulated network, and shows a short run that fails.",
    "“Executar” testa o seu nó em uma rede simulada e mostra uma execução curta que falha.",
  ],
  starting: ["Starting the lab…", "Iniciando o laboratório…"],
  repeating: ["Trying the last failing run again…", "Repetindo a última execução que falhou…"],
  searching: ["Searching for a failing run…", "Procurando uma execução que falhe…"],
  hasSearched: [
    "Searching for a failing run: {0} calls of your code in {1} s",
    "Procurando uma execução que falhe: {0} chamadas do seu código em {1} s",
  ],
  outdated: [
    "The code has changed since this run. Run it again.",
    "O código mudou desde esta execução. Execute de novo.",
  ],
  stopped: ["Stopped.", "Interrompido."],
  noVerdict: ["No verdict", "Sem veredito"],
  silent: [
    "Your code has not returned for {0} s. Is there an endless loop, or a very long computation?",
    "O seu código não retorna há {0} s. Há um laço infinito ou um cálculo muito demorado?",
  ],
  crashed: [
    "The lab cannot go on. It may be out of memory, or this browser may be too old. The browser reports: {0}",
    "O laboratório não consegue continuar. Talvez falte memória, ou o navegador seja antigo demais. " +
      "O navegador informa: {0}",
  ],
  stillFails: ["The last failing run still fails.", "A última execução que falhou continua falhando."],
  challengeStillFails: [
    "The last failing run still fails. It belongs to the challenge {0}, which is optional.",
    "A última execução que falhou continua falhando. Ela é do desafio {0}, que é opcional.",
  ],
  failsNoMore: [
    "The last failing run does not fail any more.",
    "A última execução que falhou não falha mais.",
  ],
  showRepetition: ["Show it", "Mostrar"],
  showFinding: ["Show the result of the search", "Mostrar o resultado da busca"],

  // The verdict
  passes: ["✓ {0} passes", "✓ {0} passa"],
  fails: ["✗ {0} does not pass yet", "✗ {0} ainda não passa"],
  noProof: [
    "Nothing failed in {0} runs. That is no proof: another seed tries other runs.",
    "Nada falhou em {0} execuções. Isso não é uma prova: outra semente testa outras execuções.",
  ],
  violated: ["Violated: {0}", "Violado: {0}"],
  challenge: ["challenge: {0}", "desafio: {0}"],
  nextLevel: ["The next level to pass is {0}: {1}.", "O próximo nível a vencer é {0}: {1}."],
  nextChallenge: ["The next step is the challenge {0}.", "O próximo passo é o desafio {0}."],
  showChallenge: ["Show how it fails", "Mostrar como ele falha"],
  showExample: ["Show a passing run", "Mostrar uma execução correta"],
  points: ["{0} of {1} points", "{0} de {1} pontos"],

  // The story
  atLevel: ["A run at the level {0}, with {1} nodes", "Uma execução no nível {0}, com {1} nós"],
  atChallenge: ["A run in the challenge {0}, with {1} nodes", "Uma execução no desafio {0}, com {1} nós"],
  repeated: [
    "The last failing run, with the current code",
    "A última execução que falhou, com o código atual",
  ],
  proof: ["See steps", "Veja os passos"],
  everyStep: ["Every step", "Cada passo"],
  story: ["The steps of the run", "Os passos da execução"],
  nothingBroken: ["This run keeps all guarantees.", "Esta execução cumpre todas as garantias."],
  nodes: ["The nodes after this step", "Os nós depois deste passo"],
  chooseStep: [
    "Choose a step, to see the variables of all nodes.",
    "Escolha um passo para ver as variáveis de todos os nós.",
  ],
  afterStep: ["After step {0}:", "Depois do passo {0}:"],
  afterSteps: ["After steps {0}:", "Depois dos passos {0}:"],
  afterStart: ["At the beginning:", "No início:"],
  variables: ["Variables", "Variáveis"],
  disk: ["Disk", "Disco"],
  timers: ["Timers", "Temporizadores"],
  none: ["{0}: none", "{0}: nada"],
  notStarted: ["not started", "não iniciou"],
  setAgain: ["set again", "rearmado"],

  // Playing
  play: ["Play", "Jogar"],
  takeOver: ["Take over", "Assumir"],
  takeOverHelp: ["Choose the moves after this step yourself.", "Escolha você as jogadas depois deste passo."],
  askReplaceGame: [
    "Replace the game that you have played in the tab “Play”? To keep it, use “Save the run” there first.",
    "Substituir a partida que você jogou na aba “Jogar”? Para guardá-la, use antes “Salvar a execução”.",
  ],
  levelAndNodes: ["The level and the number of nodes", "O nível e o número de nós"],
  beginning: ["{0}, {1} nodes", "{0}, {1} nós"],
  rewind: ["To the start", "Ao início"],
  redo: ["Redo", "Refazer"],
  saveRun: ["Save the run", "Salvar a execução"],
  savedRun: [
    "{0} has the moves and your code. “Open” continues it, and so does: lab live {0}",
    "{0} contém as jogadas e o seu código. Para continuar, use “Abrir” ou: lab live {0}",
  ],
  noScene: ["{0} is no scene of an exercise.", "{0} não é uma cena de exercício."],
  otherExercise: [
    "{0} belongs to the exercise {1}, which this page does not have.",
    "{0} pertence ao exercício {1}, que esta página não tem.",
  ],
  given: ["What {0} starts with", "O valor inicial de {0}"],
  repeat: ["Deliver {0} from {1} to {2} again", "Entregar de novo {0} de {1} a {2}"],
  lose: ["Lose {0} from {1} to {2}", "Perder {0} de {1} para {2}"],
  aClick: ["A click", "Um clique"],
  deliverMode: ["delivers", "entrega"],
  loseMode: ["loses", "perde"],
  repeatMode: ["repeats", "repete"],
  deliverRound: ["Deliver this round", "Entregar a rodada"],
  loseRound: ["Lose this round", "Perder a rodada"],
  repeatRound: ["Repeat them all", "Repetir todas"],
  manyArrive: ["{0} messages arrive.", "Chegam {0} mensagens."],
  manyLost: ["{0} messages are lost.", "Perdem-se {0} mensagens."],
  outputs: ["outputs", "saídas"],
  more: ["{0} more", "mais {0}"],
  onDisk: ["disk: {0}", "disco: {0}"],
  fireTimer: ["Timer: {0}", "Temporizador: {0}"],
  makeRequest: ["Request: {0}", "Pedido: {0}"],
  restart: ["Restart", "Reiniciar"],
  cutOff: ["Cut off", "Isolar"],
  wait: ["Let time pass", "Deixar o tempo passar"],
  lull: ["{0} calm steps", "{0} passos sem falhas"],
  calm: ["Go on calmly", "Seguir sem falhas"],
  calmApart: ["Go on calmly, without the minority", "Seguir sem falhas, sem a minoria"],
  keptSoFar: [
    "Nothing is broken so far. You are the network: click a move.",
    "Nada foi violado até aqui. Você é a rede: clique em uma jogada.",
  ],
  stuck: [
    "The nodes are stuck: they owe a result, but no message is under way and no timer is set.",
    "Os nós travaram: falta um resultado, mas não há mensagem a caminho nem temporizador pendente.",
  ],
  pastStart: ["This is the run at its start.", "Esta é a execução no início."],
  pastStep: ["This is the run after step {0}.", "Esta é a execução depois do passo {0}."],
  pastWithoutMessages: [
    "These are the nodes after step {0}, without the messages.",
    "Estes são os nós depois do passo {0}, sem as mensagens.",
  ],
  toPresent: ["Back to the last step", "Voltar ao último passo"],
  isPast: [
    "To move from this step, press “Take over”.",
    "Para jogar a partir deste passo, clique em “Assumir”.",
  ],
  alsoBroken: ["Also violated: {0}", "Também violado: {0}"],
  codeChanged: ["The code has changed.", "O código mudou."],
  replay: ["Play the same moves with it", "Repetir as jogadas com ele"],
  hasFailed: ["✗ error in the code", "✗ erro no código"],
  endsEarlier: ["With this code, the run ends earlier.", "Com este código, a execução termina antes."],
  unplayedMoves: [
    "Moves that are kept, but not played: {0}. Change the code to play them.",
    "Jogadas guardadas, mas não executadas: {0}. Mude o código para executá-las.",
  ],
  impossibleMove: [
    "The run stops before a move that is not possible now. {0}.",
    "A execução para antes de uma jogada que agora não é possível. {0}.",
  ],
  beyondLevel: [
    "This run has a step that the search does not take at this level.",
    "Esta execução tem um passo que a busca não dá neste nível.",
  ],

  // Why a move is not possible
  hasEnded: ["This run has ended.", "Esta execução terminou."],
  acrossPartition: ["It cannot cross the partition.", "Ela não pode atravessar a partição."],
  behindOlder: [
    "At this level, the older message of its channel must arrive first.",
    "Neste nível, a mensagem mais antiga do canal precisa chegar antes.",
  ],
  tooLate: [
    "At this level, a message cannot be so late.",
    "Neste nível, uma mensagem não pode atrasar tanto.",
  ],
  noLosses: [
    "This level loses no messages. Choose another level for that.",
    "Este nível não perde mensagens. Para isso, escolha outro nível.",
  ],
  noRepeats: [
    "No message can arrive again: that needs a level with duplicates, and a message that has arrived.",
    "Nenhuma mensagem pode chegar de novo: isso exige um nível com duplicatas e uma mensagem que já chegou.",
  ],
  noCrashLeft: [
    "This run has had all the crashes that its level allows: {0}.",
    "Esta execução já teve todas as quedas que o nível permite: {0}.",
  ],
  isSpared: ["At this level, this node never crashes.", "Neste nível, este nó nunca cai."],
  noRestart: ["At this level, this node stays down.", "Neste nível, este nó não volta."],
  noRequest: [
    "No client has a request for this node now. The clients wait for a result, or are done.",
    "Nenhum cliente tem um pedido para este nó agora. Eles esperam um resultado ou já terminaram.",
  ],
  timerNotDue: [
    "Another timer or a message is due before “{0}”.",
    "Outro temporizador ou uma mensagem vence antes de “{0}”.",
  ],
};

/** @typedef {keyof typeof WORDS | import("../../../lab/lesson/ui/words.js").Word} Word */

export const say = addWords(WORDS);

/** The editor's search panel. */
export function editorPhrases() {
  const portuguese = {
    Find: "Buscar",
    Replace: "Substituir por",
    next: "próxima",
    previous: "anterior",
    all: "todas",
    "match case": "diferenciar maiúsculas",
    regexp: "expressão regular",
    "by word": "palavra inteira",
    replace: "substituir",
    "replace all": "substituir todas",
    close: "fechar",
    "Go to line": "Ir para a linha",
    go: "ir",
  };
  return language.isPortuguese ? portuguese : {};
}
