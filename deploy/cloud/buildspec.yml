# AWS CodeBuild: the image of this commit, rolled out to a cluster that has the chart of deploy/helm/crema.
# The project needs the privileged mode, and the variables REPOSITORY (of the image, in ECR) and CLUSTER (in EKS).
version: 0.2
phases:
  pre_build:
    commands:
      - aws ecr get-login-password | docker login --username AWS --password-stdin "${REPOSITORY%%/*}"
      - aws eks update-kubeconfig --name "$CLUSTER"
  build:
    commands:
      - docker build --tag "$REPOSITORY:$CODEBUILD_RESOLVED_SOURCE_VERSION" .
  post_build:
    commands:
      - docker push "$REPOSITORY:$CODEBUILD_RESOLVED_SOURCE_VERSION"
      - bash deploy/cloud/roll-out.sh "$REPOSITORY" "$CODEBUILD_RESOLVED_SOURCE_VERSION"
