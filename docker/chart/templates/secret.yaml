{{- if not .Values.caSecret }}
{{- $name := print (include "aviary.name" .) "-ca" }}
{{- /* With a cluster, even an empty list is an object. Without one, the CA would be new each time. */}}
{{- if not (lookup "v1" "Secret" .Release.Namespace "") }}
{{- fail "Helm cannot see the cluster, as with Argo CD or `helm template`, so the chart would replace its CA. Name a secret of your own in caSecret: see \"The CA\" in docs/reference/chart.md" }}
{{- end }}
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata:
  name: {{ $name }}
  labels: {{ include "aviary.labels" . }}
  # The volumes outlast `helm uninstall`, so their CA must too.
  annotations: { helm.sh/resource-policy: keep }
{{- with lookup "v1" "Secret" .Release.Namespace $name }}
data: {{ toJson .data }}
{{- else }}
{{- $ca := genCAWithKey (print "Aviary CA " (randAlphaNum 8)) 10950 (genPrivateKey "ecdsa") }}
data:
  tls.crt: {{ b64enc $ca.Cert }}
  tls.key: {{ b64enc $ca.Key }}
{{- end }}
{{- end }}
