import { chmodSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { temporaryDirectory } from '../../support/fixture/server.ts'

/** Java installations that a test can add and remove. A node finds them if `home` is its HOME. */
export class FakeJavas {
  home = temporaryDirectory()
  #versions = new Set()

  constructor(...versions) {
    // Instances may run as other users.
    chmodSync(this.home, 0o755)
    for (const version of versions) this.install(version)
  }

  /** The installed versions, newest first. */
  get versions() {
    return [...this.#versions].sort((a, b) => b - a)
  }

  /** `script` is the body of the shell script `bin/java`. */
  install(version, script = '') {
    const directory = this.#directoryOf(version)
    mkdirSync(join(directory, 'bin'), { recursive: true })
    writeFileSync(join(directory, 'bin/java'), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
    writeFileSync(join(directory, 'release'), `JAVA_VERSION="${version}.0.1"\n`)
    this.#versions.add(version)
  }

  remove(version) {
    rmSync(this.#directoryOf(version), { recursive: true })
    this.#versions.delete(version)
  }

  /** Returns the version of one of these executables. */
  versionOf(command) {
    return Number(/\d+$/.exec(dirname(dirname(command)))[0])
  }

  #directoryOf(version) {
    return join(this.home, '.jdks', `jdk-${version}`)
  }
}
