# A cluster of one node, on loopback. Edit this before the first start: a node keeps its id and its cluster.
# `coterie config check --config /etc/coterie/coterie.yaml` lists all mistakes.
id: n1
data: /var/lib/coterie
http: 127.0.0.1:8101
cluster:
  n1: 127.0.0.1:9101
log:
  audit-file: /var/log/coterie/audit.log
