package two;

import ordem.Node;

class Client extends Node {}

class Server extends Node {}
