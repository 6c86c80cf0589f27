import { err, ok } from '../base/result.ts'
import { shellWord } from '../base/shell-word.ts'
import type { HostedSlice } from '../bootstrap/hosted-slice.driver.ts'
import type { Artifacts } from '../platform/services/catalog.driver.ts'
import { methodClient, type RepositoryMethods } from '../slice/index.ts'

/** Returns a client for the node's repository service. Calls fail while the service is inactive. */
export function repositoryMethods(repository: HostedSlice): RepositoryMethods {
  return methodClient((method, input) => repository.call(method, input))
}

/** Adapts this node's repository to the platform's `Artifacts` interface. */
export function artifactsOf(slice: HostedSlice): Artifacts {
  const methods = repositoryMethods(slice)
  return {
    open: (artifact, repository) => methods.resolve({ repository, artifact }),
    async classPath(query) {
      const method = query.list === undefined ? 'classPath' : 'listedClassPath'
      if (!slice.isMissingMethod(method)) return methods[method](query)
      return err({
        detail: `${slice.name} is too old for this request. Upgrade it: aether infra upgrade ${shellWord(slice.name)}`,
      })
    },
    async advisoryWarnings(query) {
      const warnings = await methods.advisoryWarnings(query)
      return warnings.ok ? warnings.value : []
    },
    async classifiers(artifact) {
      const found = await methods.classifiers({ artifact })
      return found.ok ? found.value : []
    },
    async store(repository, artifact, content) {
      const stored = await methods.deploy({ repository, artifact, content, publisher: 'aether' })
      return stored.ok ? ok(undefined) : stored
    },
    async list(repository, groupId) {
      const names = await methods.artifacts({ repository, groupId })
      if (!names.ok) return names
      const versions = new Map<string, readonly string[]>()
      for (const artifactId of names.value) {
        const found = await methods.versions({ repository, groupId, artifactId })
        if (!found.ok) return found
        versions.set(artifactId, found.value)
      }
      return ok(versions)
    },
  }
}
