# Runs the agent on each machine and sends the logs of all containers to the stream "containers" of the production overlay.
# docs/operate/kubernetes.md explains how to create the stream and the secret millrace-agent. For the dev overlay, use overlays/dev/agent.
#
# The agent reads the machine's files as root, which the servers' namespace forbids, so it has a namespace of its own.
apiVersion: v1
kind: Namespace
metadata:
  name: millrace-agent
  labels:
    pod-security.kubernetes.io/enforce: privileged
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: millrace-agent
  namespace: millrace-agent
  labels:
    app.kubernetes.io/name: millrace-agent
data:
  agent.json: |
    {
      "endpoint": "millrace-0.millrace.millrace.svc.cluster.local:7400,millrace-1.millrace.millrace.svc.cluster.local:7400,millrace-2.millrace.millrace.svc.cluster.local:7400",
      "tls": true,
      "tls.ca": "/etc/millrace/tls/ca.crt",
      "metrics.host": "0.0.0.0",
      "metrics.port": 7403,
      "flows": [
        {
          "filePattern": "/var/log/pods/*/*/*.log*",
          "kinesisStream": "containers",
          "dataProcessingOptions": [{"optionName": "CRITOJSON"}]
        }
      ]
    }
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: millrace-agent
  namespace: millrace-agent
  labels:
    app.kubernetes.io/name: millrace-agent
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: millrace-agent
  template:
    metadata:
      labels:
        app.kubernetes.io/name: millrace-agent
        # The servers' network policy requires this label.
        millrace.io/client: "true"
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      # The agent also runs on tainted machines.
      tolerations:
        - operator: Exists
      securityContext:
        # The logs of containers belong to root.
        runAsUser: 0
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: agent
          image: millrace-agent:latest
          imagePullPolicy: IfNotPresent
          env:
            - name: MILLRACE_ACCESS_KEY_ID
              valueFrom:
                secretKeyRef:
                  name: millrace-agent
                  key: access-key-id
                  optional: true
            - name: MILLRACE_SECRET_ACCESS_KEY
              valueFrom:
                secretKeyRef:
                  name: millrace-agent
                  key: secret-access-key
                  optional: true
          ports:
            - name: metrics
              containerPort: 7403
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources:
            requests:
              cpu: 50m
              memory: 256Mi
            limits:
              memory: 512Mi
          volumeMounts:
            - name: configuration
              mountPath: /etc/millrace-agent
              readOnly: true
            - name: tls
              mountPath: /etc/millrace/tls
              readOnly: true
            - name: logs
              mountPath: /var/log
              readOnly: true
            - name: positions
              mountPath: /var/lib/millrace-agent
            - name: temporary
              mountPath: /tmp
      volumes:
        - name: configuration
          configMap:
            name: millrace-agent
        - name: tls
          secret:
            secretName: millrace-agent
            items:
              - key: ca.crt
                path: ca.crt
        - name: logs
          hostPath:
            path: /var/log
        # The read positions are stored on the machine.
        - name: positions
          hostPath:
            path: /var/lib/millrace-agent
            type: DirectoryOrCreate
        - name: temporary
          emptyDir: {}
