"""The Helm chart, on Kubernetes' real API server and controllers."""
