# Three zones, TLS everywhere, access keys. Requires Kubernetes 1.30 or later.
#
# Before the first apply (docs/operate/kustomize.md):
#   kubectl -n millrace create secret generic millrace --from-literal=cluster-secret=$(openssl rand -hex 32)
#   a Secret millrace-tls with tls.crt, tls.key and ca.crt, such as cert-manager makes and renews
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: millrace
resources:
  - namespace.yaml
  - ../../base
  - nodes
  - load-balancer.yaml
  - scale-down-guard.yaml
  - zone-access.yaml
# To reach Kafka from outside Kubernetes, set your domain in kafka/server.yaml and enable these lines.
#components:
#  - kafka
images:
  - name: millrace
    newName: registry.example.com/millrace
    newTag: 0.3.0
patches:
  - path: server.yaml
    target:
      kind: StatefulSet
  - path: kinesis.yaml
# The guard follows the namespace if you rename it.
replacements:
  - source: {kind: Namespace, fieldPath: metadata.name}
    targets:
      - select: {kind: ValidatingAdmissionPolicyBinding}
        fieldPaths: [spec.matchResources.namespaceSelector.matchExpressions.0.values.0]
