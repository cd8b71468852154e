apiVersion: v1
kind: Service
metadata:
  name: millrace
  {{- include "millrace.metadata" . | nindent 2 }}
spec:
  clusterIP: None
  # Servers need each other to become ready.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: millrace
  ports:
    - {name: grpc, port: 7400, targetPort: grpc}
    - {name: raft, port: 7401, targetPort: raft}
    - {name: admin, port: 7402, targetPort: admin}
    {{- if .Values.kafka.enabled }}
    - {name: kafka, port: 9092, targetPort: kafka}
    {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: millrace-ready
  {{- include "millrace.metadata" . | nindent 2 }}
spec:
  clusterIP: None
  selector:
    app.kubernetes.io/name: millrace
    app.kubernetes.io/component: server
  ports:
    - {name: admin, port: 7402, targetPort: admin}
---
apiVersion: v1
kind: Service
metadata:
  name: millrace-kinesis
  {{- include "millrace.metadata" . | nindent 2 }}
spec:
  selector:
    app.kubernetes.io/name: millrace
  ports:
    {{- if .Values.tls.required }}
    - {name: kinesis, port: 443, targetPort: kinesis}
    {{- else }}
    - {name: kinesis, port: 4567, targetPort: kinesis}
    - {name: kinesis-tls, port: 4568, targetPort: kinesis-tls}
    {{- end }}
{{- if .Values.console.enabled }}
---
apiVersion: v1
kind: Service
metadata:
  name: millrace-console
  {{- include "millrace.metadata" . | nindent 2 }}
spec:
  selector:
    app.kubernetes.io/name: millrace
  ports:
    - {name: console, port: 7405, targetPort: console}
{{- end }}
{{- if (.Values.registry).enabled }}
---
apiVersion: v1
kind: Service
metadata:
  name: millrace-registry
  {{- include "millrace.metadata" . | nindent 2 }}
spec:
  selector:
    app.kubernetes.io/name: millrace
  ports:
    - {name: registry, port: 8081, targetPort: registry}
{{- end }}
{{- if .Values.loadBalancer.enabled }}
---
apiVersion: v1
kind: Service
metadata:
  name: millrace-kinesis-public
  {{- include "millrace.metadata" . | nindent 2 }}
  {{- with .Values.loadBalancer.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- if eq (toString .Values.loadBalancer.type) "NodePort" }}
  type: NodePort
  {{- else }}
  type: LoadBalancer
  externalTrafficPolicy: Local
  {{- end }}
  {{- with .Values.loadBalancer.sourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector:
    app.kubernetes.io/name: millrace
  ports:
    - {name: kinesis, port: 443, targetPort: kinesis{{ with .Values.loadBalancer.nodePort }}, nodePort: {{ . }}{{ end }}}
{{- end }}
