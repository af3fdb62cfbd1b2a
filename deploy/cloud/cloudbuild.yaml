# Google Cloud Build: the image of this commit, rolled out to a cluster that has the chart of deploy/helm/crema.
#   gcloud builds submit --config deploy/cloud/cloudbuild.yaml --substitutions SHORT_SHA=$(git rev-parse --short HEAD)
steps:
  - name: gcr.io/cloud-builders/docker
    args: [build, --tag, "gcr.io/$PROJECT_ID/crema:$SHORT_SHA", .]
  - name: gcr.io/cloud-builders/docker
    args: [push, "gcr.io/$PROJECT_ID/crema:$SHORT_SHA"]
  - name: gcr.io/cloud-builders/kubectl
    entrypoint: bash
    args:
      - -c
      - >-
        gcloud container clusters get-credentials "$_CLUSTER" --zone "$_ZONE" &&
        bash deploy/cloud/roll-out.sh "gcr.io/$PROJECT_ID/crema" "$SHORT_SHA"
substitutions: { _ZONE: asia-northeast3-a, _CLUSTER: crema }
timeout: 3600s
