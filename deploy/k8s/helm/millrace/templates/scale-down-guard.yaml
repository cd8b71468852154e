{{- if .Values.nodes.scaleDownGuard }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: millrace-scale-down-{{ .Release.Namespace }}
  labels:
    app.kubernetes.io/name: millrace
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [statefulsets, statefulsets/scale]
        resourceNames: [millrace-node]
  variables:
    - name: before
      expression: "has(oldObject.spec.replicas) ? oldObject.spec.replicas : 0"
    - name: after
      expression: "has(object.spec.replicas) ? object.spec.replicas : 0"
  validations:
    - expression: >-
        variables.after >= variables.before ||
        has(oldObject.metadata.annotations) && 'millrace.io/drained' in oldObject.metadata.annotations &&
        oldObject.metadata.annotations['millrace.io/drained'] ==
        string(oldObject.metadata.generation) + ':' + string(variables.after)
      messageExpression: >-
        'Scaling millrace-node from ' + string(variables.before) + ' to ' + string(variables.after) +
        ' would remove nodes that may hold replicas. To keep them, set the number of nodes to ' + string(variables.before) +
        ' in your overlay or Helm values. To remove them, run "deploy/k8s/drain-nodes.sh ' + request.namespace + ' ' +
        string(variables.after) + '" and then lower the number there.'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: millrace-scale-down-{{ .Release.Namespace }}
  labels:
    app.kubernetes.io/name: millrace
spec:
  policyName: millrace-scale-down-{{ .Release.Namespace }}
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: In
          values: [{{ quote .Release.Namespace }}]
{{- end }}
