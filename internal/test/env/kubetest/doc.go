// Package kubetest runs Helm, kubeconform and a Kubernetes API server from the download cache.
// They never see the user's kubeconfig, Helm settings or environment. There are no controllers
// and no kubelet, so no pod runs.
//
// Helm and the server are downloaded with micromamba.
package kubetest
