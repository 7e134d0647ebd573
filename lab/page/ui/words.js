/* The page's own texts: [English, Portuguese]. The engine and the tasks bring theirs in both languages. */

const WORDS = {
  // The header
  exercise: ["Exercise", "Exercício"],
  language: ["Programming language", "Linguagem de programação"],
  open: ["Open", "Abrir"],
  download: ["Download", "Baixar"],
  otherLanguage: ["Português", "English"],
  seed: ["Seed", "Semente"],
  seedHelp: ["Another seed tries other runs.", "Outra semente testa outras execuções."],
  run: ["▶ Run", "▶ Executar"],
  stop: ["■ Stop", "■ Parar"],
  noStorage: [
    "This browser cannot store your code. Use “Download” before you close or reload the page.",
    "Este navegador não consegue guardar o seu código. Use “Baixar” antes de fechar ou recarregar a página.",
  ],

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
  useCode: ["Put this into the editor", "Colocar no editor"],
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
  askRemove: ["Remove {0}? This cannot be undone.", "Remover {0}? Não é possível desfazer."],
  askReplace: ["Replace your code in {0}?", "Substituir o seu código em {0}?"],
  replaced: [
    "{0} has new code. Ctrl-Z in the editor brings back the old code.",
    "{0} tem código novo. Ctrl-Z no editor traz de volta o anterior.",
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
    "“Run” tries your node on a simulated network, and shows the smallest run that fails.",
    "“Executar” testa o seu nó em uma rede simulada e mostra a menor execução que falha.",
  ],
  starting: ["Starting the lab…", "Iniciando o laboratório…"],
  repeating: ["Trying the last failing run again…", "Repetindo a última execução que falhou…"],
  searching: ["Searching for a failing run…", "Procurando uma execução que falhe…"],
  hasSearched: [
    "Searching for a failing run: {0} calls of your code in {1} s",
    "Procurando uma execução que falhe: {0} chamadas do seu código em {1} s",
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
  challenge: ["challenge: {0}", "desafio: {0}"],
  untried: ["{0} (not tried yet)", "{0} (ainda não testado)"],
  passesSoFar: ["{0} (so far)", "{0} (até agora)"],
  points: ["{0} of {1} points", "{0} de {1} pontos"],
  noPoints: ["no points counted", "pontos não contados"],
  counting: ["counting points…", "contando os pontos…"],

  // The story
  atLevel: ["A run at the level {0}, with {1} nodes", "Uma execução no nível {0}, com {1} nós"],
  atChallenge: [
    "The next step is the challenge {0}. A run with {1} nodes",
    "O próximo passo é o desafio {0}. Uma execução com {1} nós",
  ],
  repeated: [
    "The last failing run, with the current code",
    "A última execução que falhou, com o código atual",
  ],
  everyStep: ["Every step", "Cada passo"],
  story: ["The steps of the run", "Os passos da execução"],
  diagram: ["The diagram of the run", "O diagrama da execução"],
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
  down: ["down", "caído"],
  notStarted: ["not started", "não iniciou"],
  setAgain: ["set again", "rearmado"],
};

/** @typedef {keyof typeof WORDS} Word */

export const language = { isPortuguese: false };

/** A text in the reader's language. Numbers get that language's separators.
 * @param {Word} word
 * @param {(string | number)[]} values */
export function say(word, ...values) {
  const locale = language.isPortuguese ? "pt-BR" : "en";
  return WORDS[word][Number(language.isPortuguese)].replace(/\{(\d)\}/g, (_, index) =>
    values[index].toLocaleString(locale),
  );
}

/** Fills in the texts, labels and titles that page.html names. */
export function translatePage() {
  document.documentElement.lang = language.isPortuguese ? "pt-BR" : "en";
  for (const element of document.querySelectorAll("[data-word], [data-label], [data-title]")) {
    const { word, label, title } = /** @type {Record<string, Word>} */ (
      /** @type {HTMLElement} */ (element).dataset
    );
    if (word) {
      element.textContent = say(word);
    }
    if (label) {
      element.setAttribute("aria-label", say(label));
    }
    if (title) {
      element.setAttribute("title", say(title));
    }
  }
}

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
