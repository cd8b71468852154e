apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: millrace-agent
  namespace: millrace-agent
spec:
  template:
    spec:
      containers:
        - name: agent
          volumeMounts:
            - mountPath: /etc/millrace/tls
              $patch: delete
      volumes:
        - name: tls
          $patch: delete
        # Positions are valid for one cluster only.
        - name: positions
          hostPath:
            path: /var/lib/millrace-dev-agent
