apiVersion: v2
name: orleansgeo
description: One region of an OrleansGeo cluster, a geo-distributed database on Microsoft Orleans
type: application
version: 0.2.0
appVersion: 0.2.0
kubeVersion: ">=1.26.0-0"
