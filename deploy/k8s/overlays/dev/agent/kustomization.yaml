# The agent for the dev overlay, without TLS or an access key: kubectl apply -k deploy/k8s/overlays/dev/agent
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: millrace-dev-agent
resources:
  - ../../../agent
patches:
  - path: configuration.yaml
  - path: daemonset.yaml
