/**
 * Finds the changes in a plan that the server would reject, before any is applied. Performs no I/O.
 */

import * as z from 'zod/mini'
import { validateGrant, validateTrustRule } from '../api-types/rule-faults.ts'
import { addWebhook } from '../api-types/webhooks.ts'
import { suggestNear } from '../base/nearest.ts'
import { shellWord } from '../base/shell-word.ts'
import { validateRepository } from '../maven/index.ts'
import {
  type RepositoryEntry,
  resolveSecret,
  type Section,
  type ServerState,
  variableOf,
} from './configuration.ts'
import { type Call, type Change, type PlanOptions, prunableNames } from './plan.ts'
import { type ConfigurationFile, type FileFault, tableNameOf } from './read-file.ts'

export type CheckOptions = PlanOptions & {
  /**
   * True if the secrets that the changes reference must be set. A plan alone does not need them.
   */
  readonly needsSecrets: boolean
}

export class PlanCheck {
  readonly #file: ConfigurationFile
  readonly #state: ServerState
  readonly #options: CheckOptions
  /**
   * The repositories after the plan is applied. A repository with an invalid entry is treated as
   * hosted.
   */
  readonly #plannedRepositories: Map<string, RepositoryEntry>

  constructor(file: ConfigurationFile, state: ServerState, options: CheckOptions) {
    this.#file = file
    this.#state = state
    this.#options = options
    const removed = options.prune ? prunableNames('repositories', file, state) : []
    const kept = [...state.repositories].filter(([name]) => !removed.includes(name))
    const placeholders = file.namesIn('repositories').map((name) => [name, ANY_HOSTED] as const)
    this.#plannedRepositories = new Map([...kept, ...placeholders, ...file.repositories])
  }

  findFaults(changes: readonly Change[]): readonly FileFault[] {
    const faults: FileFault[] = []
    const add = (section: Section, name: string, messages: readonly (string | undefined)[]) => {
      const path = this.#file.pathOf(section, name)
      const location = path === undefined ? '--prune' : tableNameOf(path)
      for (const message of messages) {
        if (message) faults.push({ path: path ?? [], message: `${location}: ${message}` })
      }
    }
    for (const { section, name, calls } of changes) {
      for (const call of calls) add(section, name, this.#checkCall(name, call))
    }
    // Unchanged entries are checked too, because they may reference something that is removed.
    const { repositories, grants, trust } = this.#file
    for (const name of repositories.keys()) {
      add('repositories', name, [validateRepository(name, this.#plannedRepositories)])
    }
    for (const [key, { subject, repository }] of grants) {
      const isStored = this.#state.grants.has(key)
      add('grants', key, [
        this.#checkSubject(subject),
        this.#checkRepositoryReference(repository, { isStored }),
      ])
    }
    for (const [name, rule] of trust) {
      const isChanged = changes.some((change) => change.section === 'trust' && change.name === name)
      const messages = (rule.repositories ?? []).map((each) =>
        this.#checkRepositoryReference(each, { isStored: !isChanged }),
      )
      add('trust', name, messages)
    }
    return faults
  }

  #checkCall(name: string, call: Call): readonly (string | undefined)[] {
    switch (call.kind) {
      case 'add-repository':
      case 'set-repository':
      case 'set-cleanup':
        return [this.#checkChangeable(name), this.#checkSecret(call.settings['password'])]
      case 'remove-repository':
        return [this.#checkRemovable(name)]
      case 'grant':
        return [validateGrant(call.grant)]
      case 'trust':
        return [validateTrustRule(call.rule, call.rule.allGroups)]
      case 'add-webhook': {
        const { url, repository } = call.webhook
        return [
          this.#checkSecret(url) ?? this.#checkWebhookUrl(url),
          this.#checkRepositoryReference(repository, { isStored: false }),
        ]
      }
      default:
        return []
    }
  }

  #checkChangeable(name: string): string | undefined {
    if (this.#state.declared.has(name)) {
      return "the repository is defined in the nodes' aether.toml with settings that differ from this file. It can only be changed in aether.toml"
    }
    const before = this.#state.repositories.get(name)
    const after = this.#plannedRepositories.get(name)
    if (before === undefined || before.type === after?.type) return undefined
    return `it is a ${before.type} repository, and its type cannot be changed: choose another name`
  }

  #checkRemovable(name: string): string | undefined {
    if (this.#file.pathOf('repositories', name) !== undefined) return undefined
    if (this.#state.nonEmpty.has(name)) {
      return `the repository ${name} is not in the configuration file, but cannot be removed because it has artifacts. Add the repository to the file, or delete its artifacts first`
    }
    for (const [group, { members }] of this.#plannedRepositories) {
      // Skip `public`, which drops removed members automatically, and the groups in the file, whose
      // members are checked separately.
      if (group === 'public' || this.#file.repositories.has(group)) continue
      if (members?.includes(name)) {
        return `the repository ${name} is not in the configuration file, but cannot be removed because it is a member of ${group}. Add ${name} to the file`
      }
    }
    return undefined
  }

  /**
   * Checks that an entry references an existing repository that is not a group. `isStored` means
   * that the server already has the entry, in which case the repository may have been deleted
   * earlier.
   */
  #checkRepositoryReference(
    name: string | undefined,
    { isStored }: { readonly isStored: boolean },
  ): string | undefined {
    if (name === undefined) return undefined
    if (isStored && !this.#state.repositories.has(name)) return undefined
    const { type, members = [] } = this.#plannedRepositories.get(name) ?? {}
    if (type === 'group') {
      return `${name} is a group: use its members instead: ${members.join(', ')}`
    }
    if (type !== undefined) return undefined
    if (this.#state.repositories.has(name)) return `--prune would remove the repository ${name}`
    return `there is no repository ${name}${suggestNear(name, [...this.#plannedRepositories.keys()])}`
  }

  #checkSubject(subject: string): string | undefined {
    const [, kind, name = ''] = /^(token|trust):(.*)/.exec(subject) ?? []
    if (kind === 'token' && !this.#state.tokens.has(name)) {
      return `there is no token ${name}; create it first: aether token create ${shellWord(name)}`
    }
    if (kind !== 'trust' || this.#file.pathOf('trust', name) !== undefined) return undefined
    if (!this.#state.trust.has(name)) return `there is no trust rule ${name}`
    return this.#options.prune ? `--prune would remove the trust rule ${name}` : undefined
  }

  #checkSecret(reference: unknown): string | undefined {
    const { needsSecrets, variables } = this.#options
    if (!needsSecrets || typeof reference !== 'string') return undefined
    const isSet = resolveSecret(reference, variables) !== undefined
    return isSet ? undefined : `the environment variable ${variableOf(reference)} is not set`
  }

  #checkWebhookUrl(reference: string): string | undefined {
    const url = resolveSecret(reference, this.#options.variables)
    if (url === undefined || z.safeParse(addWebhook.body.shape.url, url).success) return undefined
    return `the environment variable ${variableOf(reference)} does not contain an http or https URL`
  }
}

const ANY_HOSTED: RepositoryEntry = { type: 'hosted', versions: 'any' }
