apiVersion: v1
kind: Namespace
metadata:
  name: millrace-dev
  labels:
    pod-security.kubernetes.io/enforce: restricted
