{{- range $name, $mirror := .Values.mirrors }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: millrace-mirror-{{ $name }}
  {{- include "millrace.metadata" $ | nindent 2 }}
spec:
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: millrace-mirror-{{ $name }}
  template:
    metadata:
      labels:
        app.kubernetes.io/name: millrace-mirror-{{ $name }}
        millrace.io/client: "true"
      {{- with $.Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      {{- include "millrace.pod" $ | nindent 6 }}
      containers:
        - name: mirror
          {{- include "millrace.container" $ | nindent 10 }}
          args:
            - mirror
            - run
            - {{ quote $name }}
            - {{ printf "--from=%s" (join "," $mirror.from) | quote }}
            {{- if $mirror.caSecret }}
            - --from-tls-ca=/etc/millrace/source/ca.crt
            {{- else if dig "tls" true $mirror }}
            - --from-tls
            {{- end }}
            {{- if $.Values.tls.required }}
            - --tls
            - --tls-ca=/etc/millrace/tls/ca.crt
            {{- end }}
            {{- range $mirror.extraArgs }}
            - {{ quote . }}
            {{- end }}
          env:
            {{- include "millrace.clientEnvironment" $ | nindent 12 }}
          {{- include "millrace.envFrom" (list $mirror.envSecret) | nindent 10 }}
          {{- with $mirror.resources }}
          resources: {{ toJson . }}
          {{- else }}
          resources:
            requests: {cpu: 250m, memory: 1Gi}
            limits: {memory: 1Gi}
          {{- end }}
          volumeMounts:
            {{- include "millrace.clientMounts" $ | nindent 12 }}
            {{- if $mirror.caSecret }}
            - name: source
              mountPath: /etc/millrace/source
              readOnly: true
            {{- end }}
      volumes:
        {{- include "millrace.clientVolumes" $ | nindent 8 }}
        {{- with $mirror.caSecret }}
        - name: source
          secret:
            secretName: {{ quote . }}
            items: [{key: ca.crt, path: ca.crt}]
        {{- end }}
{{- end }}
