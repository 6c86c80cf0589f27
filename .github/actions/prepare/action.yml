name: Prepare the container
description: Prepares a privileged Debian container for the scripts in .ci.

runs:
  using: composite
  steps:
    - uses: mamba-org/setup-micromamba@v3
      with:
        micromamba-version: 2.9.0-0
        init-shell: none
    - name: Trust the checkout, which belongs to the runner's user
      shell: bash
      run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
    # Docker, systemd and the kubelet need controllers, which only an empty cgroup can delegate.
    - name: Delegate the cgroup controllers
      shell: bash
      working-directory: /sys/fs/cgroup
      run: |
        mkdir init
        for process in $(<cgroup.procs); do echo "$process" >init/cgroup.procs || true; done
        sed -E 's/(\w+)/+\1/g' cgroup.controllers >cgroup.subtree_control
