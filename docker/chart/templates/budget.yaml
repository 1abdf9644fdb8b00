apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ quote .Release.Name }}
  labels: {{ include "aviary.labels" . }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ include "aviary.labels" . }}
