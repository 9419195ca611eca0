# The required secrets and their content. Do not apply this file: docs/install.md describes how to create each secret.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - secrets.yaml
