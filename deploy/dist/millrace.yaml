# Settings of this server; all are in /usr/share/doc/millrace/reference/configuration.md.
# As it is, this is a cluster of one server without replicas, for this machine alone.
node:
  id: node-1
  zone: zone-1
cluster:
  name: millrace
  # install.sh generates the secret; without it, use "openssl rand -hex 16". All servers of a cluster need the same one.
  # Keep a copy, because it also encrypts stored secrets. Only the server may be able to read this file.
  secret: ""
  # Three servers, which keep three replicas: the same three lines on each of them.
  # controllers:
  #   - node-1@10.0.0.1:7400:7401
  #   - node-2@10.0.0.2:7400:7401
  #   - node-3@10.0.0.3:7400:7401
# The first access key: millrace access-key create --server-settings /etc/millrace/millrace.yaml
security:
  authentication: required
data:
  dir: /var/lib/millrace/data
# listen:
#   host: 0.0.0.0
#   advertised-host: 10.0.0.1
# tls:
#   certificate: /etc/millrace/tls/server.crt
#   private-key: /etc/millrace/tls/server.key
#   trusted-certificates: /etc/millrace/tls/ca.crt
