apiVersion: v2
name: aviary
description: ZooKeeper you can curl
version: 0.10.0
kubeVersion: ">=1.31.0-0"
