{{- if eq .Values.tls.source "cert-manager" }}
{{- $name := include "ringhold.name" . }}
{{- $issuer := .Values.tls.certManager.issuerRef }}
{{- if not $issuer }}
{{- $issuer = dict "kind" "Issuer" "name" (printf "%s-ca" $name) }}
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  {{- include "ringhold.metadata" (list . "certificates" "self-signed") | nindent 2 }}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "ringhold.metadata" (list . "certificates" "ca") | nindent 2 }}
spec:
  isCA: true
  commonName: {{ $name }} CA
  secretName: {{ $name }}-ca
  duration: 87600h
  # With a new key, renewed servers would not trust the others.
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Never}
  issuerRef: {kind: Issuer, name: {{ $name }}-self-signed}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  {{- include "ringhold.metadata" (list . "certificates" "ca") | nindent 2 }}
spec:
  ca: {secretName: {{ $name }}-ca}
{{- end }}
{{- $names := list "localhost" }}
{{- $addresses := list "127.0.0.1" }}
{{- range include "ringhold.hosts" . | splitList " " }}
{{- if regexMatch "^[0-9.]+$|:" . }}{{ $addresses = append $addresses . }}{{ else }}{{ $names = append $names . }}{{ end }}
{{- end }}
{{- range $who, $role := dict "server" "node" "client" "client" "admin" "admin" }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "ringhold.metadata" (list $ "certificates" $who) | nindent 2 }}
spec:
  secretName: {{ $name }}-{{ $who }}
  commonName: ringhold-{{ $who }}
  subject: {organizationalUnits: [{{ $role }}]}
  privateKey: {algorithm: ECDSA, size: 256}
  issuerRef: {{ toJson $issuer }}
  {{- if eq $who "server" }}
  usages: [digital signature, server auth, client auth]
  dnsNames: {{ toJson $names }}
  ipAddresses: {{ toJson $addresses }}
  {{- else }}
  usages: [digital signature, client auth]
  {{- end }}
{{- end }}
{{- end }}
