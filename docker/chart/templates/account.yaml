{{- if .Values.mountServiceAccountToken }}
# The namespace's default account may have roles, which the members must not get.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ .Release.Name }}-members
  labels: {{ include "aviary.labels" . }}
{{- end }}
