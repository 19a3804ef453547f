apiVersion: v2
name: ringhold
description: A Redis-compatible, TLS-only, in-memory key-value cluster
type: application
version: 0.5.0
appVersion: 0.5.0
kubeVersion: ">=1.27.0-0"
keywords: [redis, key-value, database]
annotations:
  licenses: Apache-2.0
