"""Wrong: Ricart-Agrawala that drops a peer after 16 s without a heartbeat."""

import threading
from enum import Enum

from ordem import Node


class Situação(Enum):
    LIVRE = 1
    QUER = 2
    DENTRO = 3


class Par(Node):
    def __init__(self):
        self.adiados = []
        self.faltam = set()
        self.situação = Situação.LIVRE
        self.carimbo = self.relogio = 0
        self.trava = threading.Lock()

    def on_start(self):
        self.ativos = dict.fromkeys(self.others, 0)
        self.set_timer("batida", 1000)
        self.set_timer("confere", 10000)

    def on_timer(self, nome):
        if nome == "batida":
            for p in self.ativos:
                self.ativos[p] += 1000
                self.send(p, {"type": "vivo"})
            return self.set_timer("batida", 1000)
        self.set_timer("confere", 3000)
        for p in [p for p, t in self.ativos.items() if t > 16000]:
            del self.ativos[p]
            self.on_message(p, {"type": "ok"})

    def on_request(self, body):
        if body["type"] == "acquire":
            self.situação = Situação.QUER
            self.relogio += 1
            self.carimbo = self.relogio
            self.faltam = set(self.ativos)
            print(f"\n[{self.id}] Pedindo a seção com carimbo {self.carimbo}.")
            if not self.faltam:
                self.situação = Situação.DENTRO
                self.output({"type": "enter"})
            for p in list(self.faltam):
                self.send(p, {"type": "pedido", "carimbo": self.carimbo})
        else:
            self.situação = Situação.LIVRE
            while self.adiados:
                p, _ = self.adiados.pop(0)
                self.send(p, {"type": "ok"})

    def on_message(self, sender, body):
        with self.trava:
            if body["type"] == "vivo":
                self.ativos[sender] = 0
            elif body["type"] == "pedido":
                self.relogio = max(self.relogio, body["carimbo"])
                if self.situação == Situação.DENTRO or (
                    self.situação == Situação.QUER and (self.carimbo, self.id) < (body["carimbo"], sender)
                ):
                    self.adiados.append((sender, body["carimbo"]))
                else:
                    self.send(sender, {"type": "ok"})
            elif sender in self.faltam:
                self.faltam.remove(sender)
                if not self.faltam:
                    self.situação = Situação.DENTRO
                    self.output({"type": "enter"})
