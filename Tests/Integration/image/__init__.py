"""The image of docker/Dockerfile, built by buildah."""
