apiVersion: v1
kind: Pod
metadata:
  name: millrace-test
  namespace: {{ .Release.Namespace }}
  labels:
    app.kubernetes.io/name: millrace-test
    millrace.io/client: "true"
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
    {{- with .Values.podAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  {{- include "millrace.pod" . | nindent 2 }}
  restartPolicy: Never
  containers:
    - name: test
      {{- include "millrace.container" . | nindent 6 }}
      command:
        - sh
        - -ec
        - |
          run() { millrace "$@"{{ if .Values.tls.required }} --tls --tls-ca /etc/millrace/tls/ca.crt{{ end }}; }
          stream=helm-test-`date +%s`
          run stream create "$stream" --shards 1
          trap 'run stream delete "$stream" --yes' EXIT
          run put "$stream" hello --key test
          record=`run get "$stream" --output raw`
          echo "read: $record"
          [ "$record" = hello ]
      env:
        {{- include "millrace.clientEnvironment" . | nindent 8 }}
      resources:
        requests: {cpu: 100m, memory: 512Mi}
        limits: {memory: 512Mi}
      volumeMounts:
        {{- include "millrace.clientMounts" . | nindent 8 }}
  volumes:
    {{- include "millrace.clientVolumes" . | nindent 4 }}
