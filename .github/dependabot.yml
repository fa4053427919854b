# Dependabot cannot read a base image from a Dockerfile's ARG. That tag follows Node 24 by itself, and scheduled.yml scans the image.
version: 2
updates:
  # This includes devDependencies, among which are the libraries that the build bundles into the programs.
  - package-ecosystem: npm
    directory: /
    schedule: { interval: weekly }
    versioning-strategy: increase
    groups:
      compatible:
        update-types: [minor, patch]
    ignore:
      - dependency-name: 'node-linux-*'
        update-types: ['version-update:semver-major']
      - dependency-name: '@types/node'
        update-types: ['version-update:semver-major']
  - package-ecosystem: github-actions
    directory: /
    schedule: { interval: weekly }
