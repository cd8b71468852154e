# Extra nodes, which store records but do not vote on metadata. roles.yaml sets their number.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../../base/server
nameSuffix: -node
labels:
  - pairs:
      app.kubernetes.io/component: node
    includeSelectors: true
patches:
  - path: roles.yaml
