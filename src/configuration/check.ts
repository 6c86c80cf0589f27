/** Finds what a server would refuse of a plan, before any of it is applied. Pure. */

import * as z from 'zod/mini'
import { addWebhook } from '../api-types/webhooks.ts'
import { suggestNear } from '../base/nearest.ts'
import { shellWord } from '../base/shell-word.ts'
import { faultOfRepository } from '../maven/index.ts'
import { faultOfGrant, faultOfTrustRule } from '../node/access/rule-faults.ts'
import {
  type RepositoryEntry,
  resolveSecret,
  type Section,
  type ServerState,
  variableOf,
} from './configuration.ts'
import { type Call, type Change, type PlanOptions, unnamedIn } from './plan.ts'
import { type ConfigurationFile, type FileFault, nameOf } from './read-file.ts'

export type CheckOptions = PlanOptions & {
  /** Whether the secrets that the changes need have to be there. A plan can do without. */
  readonly needsSecrets: boolean
}

export class PlanCheck {
  readonly #file: ConfigurationFile
  readonly #state: ServerState
  readonly #options: CheckOptions
  /** All repositories that there will be. One whose entry has a fault counts as hosted. */
  readonly #after: Map<string, RepositoryEntry>

  constructor(file: ConfigurationFile, state: ServerState, options: CheckOptions) {
    this.#file = file
    this.#state = state
    this.#options = options
    const removed = options.prune ? unnamedIn('repositories', file, state) : []
    const kept = [...state.repositories].filter(([name]) => !removed.includes(name))
    const faulty = file.namesIn('repositories').map((name) => [name, ANY_HOSTED] as const)
    this.#after = new Map([...kept, ...faulty, ...file.repositories])
  }

  faultsOf(changes: readonly Change[]): readonly FileFault[] {
    const faults: FileFault[] = []
    const add = (section: Section, name: string, messages: readonly (string | undefined)[]) => {
      const path = this.#file.pathOf(section, name)
      const place = path === undefined ? '--prune' : nameOf(path)
      for (const message of messages) {
        if (message) faults.push({ path: path ?? [], message: `${place}: ${message}` })
      }
    }
    for (const { section, name, calls } of changes) {
      for (const call of calls) add(section, name, this.#faultsOfCall(name, call))
    }
    // Entries that stay as they are may name something that goes.
    const { repositories, grants, trust } = this.#file
    for (const name of repositories.keys()) {
      add('repositories', name, [faultOfRepository(name, this.#after)])
    }
    for (const [key, { subject, repository }] of grants) {
      const isKnown = this.#state.grants.has(key)
      add('grants', key, [this.#unknownSubject(subject), this.#noStore(repository, isKnown)])
    }
    for (const [name, rule] of trust) {
      const isKnown = !changes.some((it) => it.section === 'trust' && it.name === name)
      add(
        'trust',
        name,
        (rule.repositories ?? []).map((each) => this.#noStore(each, isKnown)),
      )
    }
    return faults
  }

  #faultsOfCall(name: string, call: Call): readonly (string | undefined)[] {
    switch (call.kind) {
      case 'add-repository':
      case 'set-repository':
      case 'set-cleanup':
        return [this.#unchangeable(name), this.#missingSecret(call.settings['password'])]
      case 'remove-repository':
        return [this.#unremovable(name)]
      case 'grant':
        return [faultOfGrant(call.grant)]
      case 'trust':
        return [faultOfTrustRule(call.rule)]
      case 'add-webhook': {
        const { url, repository } = call.webhook
        return [this.#missingSecret(url) ?? this.#noUrl(url), this.#noStore(repository, false)]
      }
      default:
        return []
    }
  }

  #unchangeable(name: string): string | undefined {
    if (this.#state.declared.has(name)) {
      return "the repository is defined in the nodes' aether.toml with settings that differ from this file. It can only be changed in aether.toml"
    }
    const [before, after] = [this.#state.repositories.get(name), this.#after.get(name)]
    if (before === undefined || before.type === after?.type) return undefined
    return `it is a ${before.type} repository, and its type cannot be changed: choose another name`
  }

  #unremovable(name: string): string | undefined {
    if (this.#file.pathOf('repositories', name) !== undefined) return undefined
    if (this.#state.filled.has(name)) {
      return `the repository ${name} is not in the configuration file, but cannot be removed because it has artifacts. Add the repository to the file, or delete its artifacts first`
    }
    // The groups of the file are checked for their members, and `public` forgets a member.
    const [group] =
      [...this.#after].find(
        ([each, { members }]) =>
          each !== 'public' && !this.#file.repositories.has(each) && members?.includes(name),
      ) ?? []
    return (
      group &&
      `the repository ${name} is not in the configuration file, but cannot be removed because it is a member of ${group}. Add ${name} to the file`
    )
  }

  /** `isKnown`: the server has the entry already, perhaps for a repository that is long gone. */
  #noStore(name: string | undefined, isKnown: boolean): string | undefined {
    if (name === undefined || (isKnown && !this.#state.repositories.has(name))) return undefined
    const { type, members = [] } = this.#after.get(name) ?? {}
    if (type === 'group')
      return `${name} is a group: use its members instead: ${members.join(', ')}`
    if (type !== undefined) return undefined
    if (this.#state.repositories.has(name)) return `--prune would remove the repository ${name}`
    return `there is no repository ${name}${suggestNear(name, [...this.#after.keys()])}`
  }

  #unknownSubject(subject: string): string | undefined {
    const [, kind, name = ''] = /^(token|trust):(.*)/.exec(subject) ?? []
    if (kind === 'token' && !this.#state.tokens.has(name)) {
      return `there is no token ${name}; create it first: aether token create ${shellWord(name)}`
    }
    if (kind !== 'trust' || this.#file.pathOf('trust', name) !== undefined) return undefined
    if (!this.#state.trust.has(name)) return `there is no trust rule ${name}`
    return this.#options.prune ? `--prune would remove the trust rule ${name}` : undefined
  }

  #missingSecret(reference: unknown): string | undefined {
    const { needsSecrets, variables } = this.#options
    if (!needsSecrets || typeof reference !== 'string') return undefined
    const isSet = resolveSecret(reference, variables) !== undefined
    return isSet ? undefined : `the environment variable ${variableOf(reference)} is not set`
  }

  #noUrl(reference: string): string | undefined {
    const url = resolveSecret(reference, this.#options.variables)
    if (url === undefined || z.safeParse(addWebhook.body.shape.url, url).success) return undefined
    return `the environment variable ${variableOf(reference)} does not contain an http or https URL`
  }
}

const ANY_HOSTED: RepositoryEntry = { type: 'hosted', versions: 'any' }
