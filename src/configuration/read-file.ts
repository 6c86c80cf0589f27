/**
 * Parses a configuration file. Entries are parsed independently, so that one error does not hide
 * others.
 */
import * as z from 'zod/mini'
import { AnyGrant } from '../api-types/grants.ts'
import { addBlock } from '../api-types/lifecycle.ts'
import { RepositoryName } from '../api-types/tokens.ts'
import { TrustRule } from '../api-types/trust.ts'
import { addWebhook } from '../api-types/webhooks.ts'
import { findUnexpanded } from '../base/unexpanded.ts'
import { normalizeUserName } from '../base/user-name.ts'
import { blockReason, parseBlockTarget, RepositorySchema } from '../maven/index.ts'
import { isSameName, readSettings, suggestion } from '../slice/index.ts'
import {
  type Configuration,
  grantKey,
  type RepositoryEntry,
  type Section,
  type TrustEntry,
  variableOf,
  type WebhookEntry,
} from './configuration.ts'
import { repositoryEntry, webhookEntry } from './entries.ts'

type Path = readonly PropertyKey[]

/**
 * An error in the file. `path` is its location in the TOML table, with keys spelled as in the file.
 */
export type FileFault = { readonly path: Path; readonly message: string }

const SECTIONS: readonly Section[] = ['repositories', 'blocks', 'grants', 'trust', 'webhooks']

const GrantTable = z.strictObject({
  subject: AnyGrant.shape.subject,
  action: z.enum(['read', 'deploy', 'delete', 'admin', 'view']),
  blueprint: AnyGrant.shape.blueprint,
  repositories: z.optional(z.array(RepositoryName).check(z.minLength(1))),
  groupId: AnyGrant.shape.groupId,
})

const TrustTable = z.extend(z.omit(TrustRule, { name: true }), {
  allGroups: z.optional(z.boolean()),
})

const { name: _name, url: WebhookUrl, ...webhookFilters } = addWebhook.body.shape

const WebhookTable = z.strictObject({
  url: z.string().check(
    z.refine((url) => variableOf(url) !== undefined || z.safeParse(WebhookUrl, url).success, {
      error: `url must be an http or https URL, or an environment variable reference: "\${HOOK_URL}"`,
      params: { isSentence: true },
    }),
  ),
  ...webhookFilters,
})

function tableHeaderOf(section: Section): string {
  if (section === 'grants') return '[[grants]]'
  if (section === 'blocks') return '[blocks]'
  return `[${section}.<name>]`
}

const NAME_RULE = 'a name must consist of at most 63 lowercase letters, digits, - and _'
const NO_PASSWORDS = `passwords are not allowed in this file: use an environment variable, such as "\${PASSWORD}"`
const NO_PROXY_PASSWORDS =
  'passwords are not allowed in this file: set HTTPS_PROXY on the nodes instead'

/**
 * A parsed configuration file: the entries that could be parsed, and the errors that were found.
 */
export class ConfigurationFile implements Configuration {
  readonly repositories = new Map<string, RepositoryEntry>()
  readonly blocks = new Map<string, string>()
  readonly grants = new Map<string, AnyGrant>()
  readonly trust = new Map<string, TrustEntry>()
  readonly webhooks = new Map<string, WebhookEntry>()
  readonly faults: FileFault[] = []
  /** Values that are valid but probably unintended. */
  readonly warnings: FileFault[] = []
  readonly #paths = new Map<string, Path>()

  constructor(table: Readonly<Record<string, unknown>>) {
    for (const [key, value] of Object.entries(table)) {
      const section = SECTIONS.find((each) => isSameName(each, key))
      const expectsArray = section === 'grants'
      if (section === undefined) {
        const hint = `valid sections are ${SECTIONS.join(', ')}${suggestion(key, SECTIONS)}`
        this.#addFault([key], `unknown section; ${hint}`)
      } else if (typeof value !== 'object' || Array.isArray(value) !== expectsArray) {
        this.#addFault([key], `must be written as ${tableHeaderOf(section)}`)
      } else {
        for (const [name, entry] of Object.entries(value ?? {})) {
          this.#readEntry(section, name, entry, [key, name])
        }
      }
    }
    for (const { path, sentence } of findUnexpanded(table)) {
      if (!this.#isSecret(path))
        this.warnings.push({ path, message: `${tableNameOf(path)}: ${sentence}` })
    }
    if (this.#paths.size === 0 && this.faults.length === 0) {
      this.faults.push({
        path: [],
        message: 'the file contains no configuration; generate it with aether config export',
      })
    }
  }

  /**
   * Returns an entry's location in the file. Repositories, trust rules and webhooks have a location
   * even if they are invalid.
   */
  pathOf(section: Section, name: string): Path | undefined {
    return this.#paths.get(`${section} ${name}`)
  }

  namesIn(section: Section): readonly string[] {
    const keys = [...this.#paths.keys()].filter((key) => key.startsWith(`${section} `))
    return keys.map((key) => key.slice(section.length + 1))
  }

  /** Reports whether the value at `path` is resolved as a secret reference. */
  #isSecret([section, name, key]: Path): boolean {
    if (isSameName(String(section), 'webhooks') && isSameName(String(key), 'url')) {
      const webhook = this.webhooks.get(String(name))
      return webhook !== undefined && variableOf(webhook.url) !== undefined
    }
    return isSameName(String(section), 'repositories') && isSameName(String(key), 'password')
  }

  #readEntry(section: Section, name: string, entry: unknown, path: Path): void {
    if (section === 'grants') {
      this.#readGrants(entry, path)
      return
    }
    if (section === 'blocks') {
      this.#readBlock(name, entry, path)
      return
    }
    if (!z.safeParse(RepositoryName, name).success) this.#addFault(path, NAME_RULE)
    this.#recordPath(section, name, path)
    if (section === 'repositories') {
      this.#readRepository(name, entry, path)
    } else if (section === 'trust') {
      const rule = this.#read(TrustTable, entry, path)
      if (rule !== undefined) this.trust.set(name, { ...rule, name })
    } else {
      const webhook = this.#read(WebhookTable, entry, path)
      if (webhook !== undefined) this.webhooks.set(name, webhookEntry(webhook))
    }
  }

  #readRepository(name: string, entry: unknown, path: Path): void {
    const parsed: RepositoryEntry | undefined = this.#read(RepositorySchema, entry, path)
    if (parsed !== undefined) this.repositories.set(name, repositoryEntry(parsed))
    for (const [key, value] of Object.entries(Object(entry))) {
      if (isSameName(key, 'password') && variableOf(String(value)) === undefined) {
        this.#addFault([...path, key], NO_PASSWORDS)
      } else if (isSameName(key, 'http_proxy') && String(value).includes('@')) {
        this.#addFault([...path, key], NO_PROXY_PASSWORDS)
      }
    }
  }

  #readBlock(targetText: string, entry: unknown, path: Path): void {
    const target = parseBlockTarget(targetText)
    const reason = z.safeParse(addBlock.input.shape.reason, entry)
    if (!target.ok) this.#addFault(path, target.error.detail)
    else if (!reason.success) {
      this.#addFault(
        path,
        'must give the reason for the block in 1 to 300 characters, for example "org.lib:lib:1.0" = "CVE-2024-1"',
      )
    } else {
      this.#recordPath('blocks', target.value.text, path)
      this.blocks.set(target.value.text, blockReason(reason.data))
    }
  }

  #readGrants(entry: unknown, path: Path): void {
    const table = this.#read(GrantTable, entry, path)
    if (table === undefined) return
    const subject = table.subject.replace(/(?<=^user:).*/, normalizeUserName)
    const action = table.action === 'admin' ? 'administer' : table.action
    for (const repository of table.repositories ?? [undefined]) {
      const grant = {
        subject,
        action,
        repository,
        groupId: table.groupId,
        blueprint: table.blueprint,
      } as const
      this.#paths.set(`grants ${grantKey(grant)}`, path)
      this.grants.set(grantKey(grant), grant)
    }
  }

  #read<T>(schema: z.core.$ZodType<T>, entry: unknown, path: Path): T | undefined {
    const result = readSettings(schema, entry)
    if (result.issues === undefined) return result.value
    for (const issue of result.issues) {
      // The message may quote the invalid value, so redact passwords and credentials in URLs.
      const isPassword = /^password/i.test(String(issue.path?.[0]))
      const text = isPassword ? (issue.withoutValue ?? issue.message) : issue.message
      const withoutUrlCredentials = text.replace(/(:\/\/)[^/\s]*@/, '$1…@')
      const message = withoutUrlCredentials.replace(/^: /, '')
      const subPath = (issue.path ?? []) as Path
      this.faults.push({ path: [...path, ...subPath], message: `${tableNameOf(path)}: ${message}` })
    }
    return undefined
  }

  #recordPath(section: Section, name: string, path: Path): void {
    if (this.pathOf(section, name) !== undefined)
      this.#addFault(path, 'it appears twice in the file')
    this.#paths.set(`${section} ${name}`, path)
  }

  #addFault(path: Path, message: string): void {
    this.faults.push({ path, message: `${tableNameOf(path)}: ${message}` })
  }
}

/**
 * Returns the name of the TOML table that contains `path`, such as `repositories.central` or
 * `grants`.
 */
export function tableNameOf([section, name]: Path): string {
  const isNamed = name !== undefined && !isSameName(String(section), 'grants')
  return isNamed ? `${String(section)}.${String(name)}` : String(section)
}
