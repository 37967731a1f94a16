# One node on loopback. Edit this, then run `coterie bootstrap` once, or set `join` to add the node to a cluster.
# See /usr/share/coterie/docs/installing.md.
# `coterie config check --config /etc/coterie/coterie.yaml` lists all mistakes.
id: n1
data: /var/lib/coterie
http: 127.0.0.1:8101
peer: 127.0.0.1:9101
# A new version can be rolled back until you run `coterie upgrade --finalize`.
upgrade:
  hold: true
log:
  audit-file: /var/log/coterie/audit.log
