# Settings of this server; all are in /usr/share/doc/millrace/reference/configuration.md.
# As it is, this is a cluster of one server without replicas, for this machine alone.
node:
  id: node-1
  zone: zone-1
cluster:
  name: millrace
  replication-factor: 1
  # Three servers: replication-factor 3, and the same three lines on each of them.
  # secret: a long random text, the same on all
  # controllers:
  #   - node-1@10.0.0.1:7400:7401
  #   - node-2@10.0.0.2:7400:7401
  #   - node-3@10.0.0.3:7400:7401
data:
  dir: /var/lib/millrace/data
# listen:
#   host: 0.0.0.0
#   advertised-host: 10.0.0.1
# tls:
#   certificate: /etc/millrace/tls/server.crt
#   private-key: /etc/millrace/tls/server.key
#   trusted-certificates: /etc/millrace/tls/ca.crt
