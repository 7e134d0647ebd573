/* The texts of the lesson: [English, Portuguese]. */

export const LESSON_WORDS = {
  needsWebAssembly: [
    "This lesson needs WebAssembly, which this browser lacks or has turned off. Allow it for this page " +
      "(a lockdown or high-security mode may block it), or use another browser.",
    "Esta aula precisa de WebAssembly, que este navegador não tem ou desativou. Libere-o para esta página " +
      "(um modo de bloqueio ou de segurança reforçada pode impedi-lo) ou use outro navegador.",
  ],

  // The steps
  lesson: ["Lesson", "Aula"],
  steps: ["The steps of the lesson", "As etapas da aula"],
  parte1: ["Multicast", "Multicast"],
  parte2: ["Broker", "Broker"],
  parte3: ["Sequencer", "Sequenciador"],
  parte4: ["Leader", "Líder"],
  paxos: ["Paxos", "Paxos"],
  takeover: ["Why it is safe", "Por que é seguro"],
  parte1Title: [
    "Two clients write x at once. Do the replicas agree?",
    "Duas escritas simultâneas em x. As réplicas concordam?",
  ],
  parte2Title: [
    "All writes pass through one broker. Is that enough?",
    "Tudo passa por um broker. Isso basta?",
  ],
  parte3Title: ["A sequencer gives every write a number.", "Um sequenciador numera cada escrita."],
  parte4Title: [
    "One replica leads, and numbers the writes itself.",
    "Uma réplica lidera, e ela mesma numera as escritas.",
  ],
  paxosTitle: ["With Paxos, any majority can go on.", "Com Paxos, qualquer maioria basta."],
  takeoverTitle: ["Can a new leader lose a decided write?", "Uma escrita decidida pode se perder?"],
  parte1Text: [
    "Each node sends its client’s write to all three replicas. A replica delivers it on arrival: it sets x.",
    "Cada nó envia a escrita do seu cliente às três réplicas. A réplica a entrega ao recebê-la: altera x.",
  ],
  parte2Text: [
    "It has a queue for each node, and copies each write into all three, one queue at a time.",
    "Ele tem uma fila para cada nó e copia cada escrita para as três, uma fila por vez.",
  ],
  parte3Text: [
    "One publisher, so all queues agree. Even if you swap two writes, a replica waits.",
    "Com um só publicador, as filas são iguais. Se você inverter duas escritas, a réplica espera.",
  ],
  parte4Text: [
    "Both clients must write to node1. It delivers each write, and sends it to the other two.",
    "Os dois clientes precisam escrever no node1. Ele entrega cada escrita e a envia aos outros dois.",
  ],
  paxosText: [
    "The leader’s “accept” asks a node to vote. Each vote goes to all nodes. Two votes of " +
      "three decide a write.",
    "O “accept” do líder pede o voto de um nó. Cada voto vai a todos os nós. Dois votos " +
      "de três decidem a escrita.",
  ],
  takeoverText: [
    "node1 decides a write, and is cut off. The next leader has never heard of it. " +
      "Each attempt to lead has a number, its ballot.",
    "O node1 decide uma escrita e fica isolado. O próximo líder nunca soube dela. Cada tentativa de " +
      "liderar é uma proposta numerada.",
  ],
  parte1After: ["Replay with a broker", "Repetir com um broker"],
  parte2After: ["Replay with a sequencer", "Repetir com sequenciador"],
  parte3After: ["Replay with a leader", "Repetir com um líder"],
  parte4After: ["Replay with Paxos", "Repetir com o Paxos"],
  paxosAfter: ["Why is that safe?", "Por que isso é seguro?"],

  // The count of messages
  messages: ["messages", "mensagens"],
  fewMessages: ["2×{0} msgs", "2×{0} msgs"],
  parte1Count: ["from nodes to replicas", "dos nós às réplicas"],
  parte2Count: ["to and from the broker", "de e para o broker"],
  parte3Count: ["{0} go to the broker, which is not drawn", "{0} vão ao broker, que não aparece"],
  parte4Count: ["{0} go to the broker, which is not drawn", "{0} vão ao broker, que não aparece"],
  paxosCount: ["between the nodes; {0} are votes", "entre os nós; {0} são votos"],
  disagreeResult: ["disagree", "divergem"],
  luckyResult: ["lucky", "sorte"],
  agreeResult: ["agree", "concordam"],
  stopResult: ["agree, but stop", "iguais, mas param"],
  surviveResult: ["agree, and go on", "iguais, e seguem"],
  safeResult: ["the promise saves x = A", "a promessa salva x = A"],

  // On the stage
  broker: ["broker", "broker"],
  sequencer: ["sequencer", "sequenciador"],
  leader: ["leader", "líder"],
  client: ["client {0}", "cliente {0}"],
  refused: ["refused", "recusada"],
  waits: ["waits", "espera"],
  answered: ["got OK", "recebeu OK"],
  queueOf: ["queue of {0}", "fila do {0}"],
  numbered: ["numbered", "numeradas"],
  heldBack: ["held back", "retidas"],
  delivered: ["delivered", "entregues"],
  needs: ["needs #{0}", "falta a #{0}"],
  letArrive: ["Let {0} from {1} arrive at {2}", "Fazer {0} chegar de {1} a {2}"],
  brokerDown: ["It cannot move: the broker is down.", "Ela não sai do lugar: o broker caiu."],

  // On the stage of Paxos
  votes: ["votes seen here", "votos vistos aqui"],
  vote: ["vote #{0}", "voto #{0}"],
  needsVote: ["needs a vote", "falta um voto"],
  isDelivered: ["delivered", "entregue"],
  noOp: ["empty", "vazia"],
  mayILead: ["May I lead?", "Posso liderar?"],
  promise: ["promise", "promessa"],
  refusal: ["refusal", "recusa"],
  havePromised: ["promised", "promessas"],
  aMajority: ["a majority", "maioria"],
  oneOfThree: ["1 of 3", "1 de 3"],

  // On the stage of the last step
  reportsVotes: ["A promise reports earlier votes", "A promessa informa os votos anteriores"],
  haveVoted: ["voted for x\u00a0=\u00a0A", "votos em x\u00a0=\u00a0A"],
  keyIsLost: ["{0} is lost", "{0} sumiu"],
  inBoth: ["in both majorities", "nas duas maiorias"],
  promisedBallot: ["promised ballot\u00a0{0}", "promessa: proposta\u00a0{0}"],
  inBallot: ["ballot {0}", "proposta {0}"],
  withBallot: ["{0}, ballot\u00a0{1}", "{0}, prop.\u00a0{1}"],
  iVoted: ["I voted for #{0}\u00a0{1}", "Votei na #{0}\u00a0{1}"],
  iDidNotVote: ["(reports no vote)", "(não informa votos)"],
  iPromised: ["I promised ballot\u00a0{0}", "Prometi à prop.\u00a0{0}"],
  isSlow: ["This message is slow.", "Esta mensagem está lenta."],
  acrossCut: ["It cannot arrive: node1 is cut off.", "Ela não pode chegar: o node1 está isolado."],

  // While a step runs
  youAreTheNetwork: ["You are the network.", "Você é a rede."],
  chooseArrival: [
    "Click the messages. Make the replicas disagree.",
    "Clique nas mensagens. Faça as réplicas divergirem.",
  ],
  chooseQueued: [
    "Click a copy, and it enters its queue. Give two queues different orders.",
    "Clique em uma cópia, e ela entra na fila. Deixe duas filas em ordens diferentes.",
  ],
  chooseNumbered: [
    "A real broker keeps their order, but you need not. Click #2 before #1.",
    "Um broker real mantém a ordem, mas você não precisa. Clique na #2 antes da #1.",
  ],
  chooseAccept: [
    "The leader’s own vote is not enough. Click an “accept” to get the second.",
    "O voto do próprio líder não basta. Clique em um “accept” para obter o segundo.",
  ],
  replaying: ["Your choices again.", "As suas escolhas de novo."],
  whyReplaying: ["The same messages arrive in the same order.", "As mesmas mensagens chegam na mesma ordem."],
  holds: ["{0} holds #{1} back.", "O {0} retém a #{1}."],
  whyHolds: [
    "It may not deliver #{0} until it has delivered #{1}.",
    "Ele só pode entregar a #{0} depois da #{1}.",
  ],
  isDown: ["{0} is down.", "O {0} caiu."],
  hubIsDown: ["The {0} is down.", "O {0} caiu."],
  clickRest: ["Click the messages that can still arrive.", "Clique nas mensagens que ainda podem chegar."],
  goesOnWriting: ["Can client B still write?", "O cliente B ainda consegue escrever?"],

  // While Paxos runs
  hasMajority: ["{0} has two votes for #{1}: a majority.", "O {0} tem dois votos para a #{1}: é a maioria."],
  decided: ["So {0} is decided, and {1} delivers it.", "Logo, {0} está decidida, e o {1} a entrega."],
  decidedAtLast: [
    "So it delivers {0}, and then #{1}, which has waited.",
    "Logo, ele entrega {0} e depois a #{1}, que esperava.",
  ],
  decidedWithoutAccept: [
    "A vote carries the write, so it delivers {0} before its own “accept” arrives.",
    "O voto traz a escrita, e ele entrega {0} antes de receber o seu “accept”.",
  ],
  decidedEarly: [
    "The write is decided, but must wait until #{0} is delivered.",
    "A escrita está decidida, mas espera a entrega da #{0}.",
  ],
  decidedEmpty: [
    "No promise reported a vote for that number, so it stays empty.",
    "Nenhuma promessa informou voto para esse número, e ele fica vazio.",
  ],
  hasThirdVote: ["{0} has a third vote for #{1}.", "O {0} tem um terceiro voto para a #{1}."],
  whyThirdVote: ["It changes nothing: two were enough.", "Ele não muda nada: dois já bastavam."],
  election: ["{0} wants to lead.", "O {0} quer liderar."],
  whyElection: [
    "Two nodes must promise to follow it, and it has its own promise. Click its “prepare”.",
    "Dois nós precisam prometer segui-lo, e ele já tem a própria promessa. Clique no “prepare”.",
  ],
  promiseComes: [
    "{0} promises to follow it, and to refuse the old leader.",
    "O {0} promete segui-lo e recusar o líder antigo.",
  ],
  nowLeads: ["{0} now leads.", "Agora o {0} lidera."],
  whyLeads: [
    "It may, because a majority has promised to follow it.",
    "Ele pode, pois a maioria prometeu segui-lo.",
  ],
  asksAgain: [
    "It asks for new votes on the open numbers.",
    "Ele pede novos votos para os números em aberto.",
  ],
  clickAccept: ["Click an “accept”.", "Clique em um “accept”."],
  refusesAccept: ["{0} refuses the old leader’s “accept”.", "O {0} recusa o “accept” do líder antigo."],
  whyRefusalOfDead: [
    "It has promised to follow a newer leader than {0}.",
    "Ele prometeu seguir um líder mais novo que o {0}.",
  ],

  // While the last step runs
  firstWrite: ["First, watch one write.", "Primeiro, acompanhe uma escrita."],
  whyFirstWrite: [
    "Client A sends x\u00a0=\u00a0A to node1, the leader.",
    "O cliente A envia x\u00a0=\u00a0A ao node1, o líder.",
  ],
  leaderVotes: ["node1 votes for x\u00a0=\u00a0A as #1.", "O node1 vota em x\u00a0=\u00a0A como #1."],
  whyLeaderVotes: [
    "It asks the others to vote, too. But the dashed messages are slow.",
    "Ele pede o voto dos outros. Mas as mensagens tracejadas estão lentas.",
  ],
  secondVotes: ["node2 votes for it, too.", "O node2 também vota nela."],
  whySecondVotes: ["Its vote will reach only node1.", "O voto dele só vai chegar ao node1."],
  onlyLeaderKnows: [
    "x\u00a0=\u00a0A is decided, and client A gets OK. node3 has heard nothing.",
    "x\u00a0=\u00a0A está decidida, e o cliente A recebe OK. O node3 nada soube.",
  ],
  isAlone: [
    "node1 is cut off, and the slow votes are lost.",
    "O node1 fica isolado, e os votos lentos se perdem.",
  ],
  whyAlone: [
    "Only node1 knows that #1 is decided. Now client B writes another key, y, at node3.",
    "Só o node1 sabe que a #1 está decidida. Agora o cliente B escreve outra chave, y, no node3.",
  ],
  asksFirst: [
    "node3 wants to lead, and #1 looks free to it.",
    "O node3 quer liderar, e a #1 lhe parece livre.",
  ],
  whyAsksFirst: [
    "First, a majority must promise to refuse all ballots below 23. Click the “prepare”.",
    "Antes, a maioria precisa prometer recusar propostas menores que a 23. Clique no “prepare”.",
  ],
  isInBoth: ["node2 is in both majorities.", "O node2 está nas duas maiorias."],
  whyPromise: [
    "Any two majorities share a node. This one voted for x\u00a0=\u00a0A, and its promise " +
      "says so. Click the promise.",
    "Duas maiorias sempre têm um nó em comum. Este votou em x\u00a0=\u00a0A, e a promessa " +
      "diz isso. Clique nela.",
  ],
  whyEmptyPromise: [
    "But this time, its promise hides the vote for x\u00a0=\u00a0A. Click the promise.",
    "Mas desta vez a promessa omite o voto em x\u00a0=\u00a0A. Clique na promessa.",
  ],
  keepsNumber: [
    "node3 leads, and keeps x\u00a0=\u00a0A as #1.",
    "O node3 lidera e mantém x\u00a0=\u00a0A como #1.",
  ],
  whyKeepsNumber: [
    "It knows of that write only from node2’s promise, and asks for new votes.",
    "Ele só soube dessa escrita pela promessa do node2, e pede novos votos.",
  ],
  getsNextNumber: [
    "y\u00a0=\u00a0B gets the next number, #2.",
    "y\u00a0=\u00a0B fica com o número seguinte, a #2.",
  ],
  whyNextNumber: ["It needs two votes, like every write.", "Ela precisa de dois votos, como toda escrita."],
  takesNumber: ["node3 leads, and takes #1 to be free.", "O node3 lidera e acha que a #1 está livre."],
  whyTakesNumber: [
    "No promise reported a vote, so #1 goes to y\u00a0=\u00a0B.",
    "Nenhuma promessa informou voto, e a #1 vai para y\u00a0=\u00a0B.",
  ],
  bothKept: ["#1 is x\u00a0=\u00a0A at all three nodes.", "A #1 é x\u00a0=\u00a0A nos três nós."],
  whyReconnect: [
    "But node1 is not dead, and still believes that it leads. What if it returns?",
    "Mas o node1 não caiu e ainda acha que é o líder. E se ele voltar?",
  ],
  returnsAsLeader: ["node1 is back, still as leader.", "O node1 voltou, ainda como líder."],
  clickLateAccept: ["Click its old “accept” for node3.", "Clique no antigo “accept” dele para o node3."],
  whyRefusal: [
    "It has promised ballot\u00a023, and 11 is lower. Click the refusal.",
    "Ele fez promessa para a proposta\u00a023, e a 11 é menor. Clique na recusa.",
  ],
  stepsDown: [
    "node1 has heard of ballot\u00a023, and steps down.",
    "O node1 soube da proposta\u00a023 e deixou de liderar.",
  ],
  whyCatchUp: [
    "It still lacks #2, and needs two votes for it.",
    "Ainda lhe falta a #2, e ele precisa de dois votos para ela.",
  ],

  // The outcomes
  disagree: ["The replicas disagree.", "As réplicas divergem."],
  whyDisagree: [
    "They got the same writes in different orders.",
    "Elas receberam as mesmas escritas em ordens diferentes.",
  ],
  whyQueuesDiffer: [
    "Each queue kept its order, but the two writes entered the queues in different orders.",
    "Cada fila manteve a sua ordem, mas as duas escritas entraram nas filas em ordens diferentes.",
  ],
  hidesDisagreement: ["{0} only hides the disagreement.", "{0} só esconde a divergência."],
  whyHidden: [
    "It had no rival. The replicas still delivered the first two writes in different orders.",
    "Ela não teve rival. As duas primeiras escritas foram entregues em ordens diferentes.",
  ],
  agreeByLuck: ["They agree, by luck.", "Elas concordam, por sorte."],
  whyLuck: [
    "Let x\u00a0=\u00a0B in first at just one replica.",
    "Faça x\u00a0=\u00a0B chegar primeiro a só uma das réplicas.",
  ],
  whyOverwritten: [
    "{0} had no rival, and replaced the value at each running replica.",
    "{0} não teve rival e substituiu o valor em cada réplica ativa.",
  ],
  agree: ["The replicas agree.", "As réplicas concordam."],
  whySequencer: [
    "One process chose the order. But what if the sequencer crashes?",
    "Um só processo escolheu a ordem. Mas e se o sequenciador cair?",
  ],
  whyLeader: [
    "It took {0} messages, since the clients came to the leader. But what if it crashes?",
    "Bastaram {0} mensagens, pois os clientes foram até o líder. Mas e se ele cair?",
  ],
  whyPaxos: [
    "Two votes decided each write, but it took {0} messages. Now the same crash.",
    "Bastaram dois votos por escrita, mas foram {0} mensagens. Agora, a mesma queda.",
  ],
  replicaMayCrash: [
    "Any replica may crash, if it does not number the writes.",
    "Qualquer réplica pode cair, desde que não numere as escritas.",
  ],
  onlyLeader: [
    "Only the leader runs, and one node must. Try again, and crash the leader first.",
    "Só resta o líder, e um nó precisa continuar ativo. Tente de novo e derrube o líder primeiro.",
  ],
  stops: ["Everything stops.", "Tudo para."],
  brokerGone: [
    "Every write must pass through the broker, and it is gone.",
    "Toda escrita precisa passar pelo broker, e ele caiu.",
  ],
  sequencerGone: [
    "Only a sequencer may number a write. It is gone, and there is no spare.",
    "Só um sequenciador numera as escritas. Ele caiu, e não há reserva.",
  ],
  leaderGone: [
    "Only the leader may number a write, and it is gone.",
    "Só o líder pode numerar uma escrita, e ele caiu.",
  ],
  noMajority: [
    "One of three is not a majority, so Paxos decides nothing.",
    "Um de três não é maioria, e o Paxos não decide nada.",
  ],
  survives: ["The store survives.", "O sistema sobrevive."],
  whySurvives: [
    "Two of three are a majority: their votes decided {0}.",
    "Dois de três são maioria: os votos deles decidiram {0}.",
  ],
  whySurvivesLeader: [
    "Two of three are a majority: their promises made {1} the leader, and their votes decided {0}.",
    "Dois de três são maioria: as promessas deles elegeram o {1}, e os votos decidiram {0}.",
  ],
  isSafe: ["No write is lost.", "Nenhuma escrita se perdeu."],
  whySafe: [
    "One majority voted, and another promised. Any two share a node, here node2, and it told the new leader.",
    "Uma maioria votou, e outra prometeu. Sempre há um nó nas duas, aqui o node2, e ele avisou o novo líder.",
  ],
  isLost: ["An acknowledged write is gone.", "Uma escrita confirmada sumiu."],
  whyLost: [
    "Client A got OK, but node2 and node3 will never have x\u00a0=\u00a0A. So a promise must " +
      "report earlier votes.",
    "O cliente A recebeu OK, mas o node2 e o node3 nunca terão x\u00a0=\u00a0A. Por isso a promessa " +
      "precisa informar os votos.",
  ],

  // The buttons
  reset: ["Start over", "Recomeçar"],
  sameChoices: ["Same choices again", "Repetir as escolhas"],
  pauseLesson: ["Pause", "Pausar"],
  resumeLesson: ["Resume", "Retomar"],
  tryAgain: ["Try again", "Tentar de novo"],
  crashSequencer: ["Crash the sequencer", "Derrubar o sequenciador"],
  crashLeader: ["Crash the leader", "Derrubar o líder"],
  goOn: ["Go on", "Continuar"],
  cut: ["Cut it off", "Isolar"],
  cutLeader: ["Cut node1 off", "Isolar o node1"],
  reconnectLeader: ["Reconnect node1", "Religar o node1"],
  withoutVote: ["What if node2 hides its vote?", "E se o node2 omitir o voto?"],
  withVote: ["Now with the vote", "Agora com o voto"],
  onward: ["End the lesson", "Concluir a aula"],

  // The end
  recapTitle: ["What each rule bought, and what it cost", "O que cada regra trouxe, e quanto custou"],
  recapRule: ["Rule", "Regra"],
  recapAgree: ["The replicas agree", "As réplicas concordam"],
  recapCrash: ["After one crash", "Depois de uma queda"],
  recapCost: ["Messages per write", "Mensagens por escrita"],
  always: ["always", "sempre"],
  byLuck: ["by luck", "por sorte"],
  goesOn: ["goes on", "continua"],
  needsBroker: ["stops without the broker", "para sem o broker"],
  needsSequencer: ["stops without a sequencer", "para sem um sequenciador"],
  needsLeader: ["stops without the leader", "para sem o líder"],
  onwardAgain: ["Clear the results, and start again", "Apagar os resultados e recomeçar"],
  onwardTitle: ["Now run it yourself", "Agora rode você mesmo"],
  onwardText: [
    "Steps 1 to 5 are also short C programs. Each node runs in a terminal, and you type the writes.",
    "As etapas 1 a 5 também são programas curtos em C. Cada nó roda em um terminal, e você digita as " +
      "escritas.",
  ],
  onwardPage: [
    "That command builds them in Ordem’s folder. Then follow",
    "Esse comando os compila na pasta do Ordem. Depois, siga",
  ],
  shortPage: ["short.md", "short.pt-BR.md"],
  onwardExercise: [
    "Or write an algorithm here: mutual exclusion",
    "Ou escreva um algoritmo aqui: exclusão mútua",
  ],

  // The code
  rules: ["The code of this step", "O código desta etapa"],
  ownCode: ["Ordem’s own C, which runs in this page.", "O próprio C do Ordem, que roda nesta página."],
  markedLines: ["The marked lines have just run.", "As linhas marcadas acabaram de rodar."],
  noMarkedLines: ["A line gets a mark when it runs.", "Cada linha é marcada quando roda."],
  simulated: [
    "For real processes, type in Ordem’s sources:",
    "Para usar processos reais, digite na pasta do Ordem:",
  ],
};
