# kubectl patch statefulset game --patch-file deploy/kubernetes/pod-discovery/patch.yaml
spec:
  template:
    spec:
      serviceAccountName: game
      automountServiceAccountToken: true
      containers:
        - name: game
          env:
            - {name: Divvy__Node__Peers, value: "kubernetes:app=game"}
