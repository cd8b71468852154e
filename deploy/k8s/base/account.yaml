# Servers have no token for the Kubernetes API.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: millrace
  labels:
    app.kubernetes.io/name: millrace
automountServiceAccountToken: false
