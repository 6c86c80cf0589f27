/**
 * Parses `service.toml`, which describes a service to the platform. See
 * docs/extend/service-descriptor.md.
 */

import * as z from 'zod/mini'
import { utf8 } from '../../base/bytes.ts'
import { parseBytes, parseDuration, showBytes } from '../../base/quantity.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { PORT_MAX } from '../../base/sockets.ts'
import { snakeCase } from '../../base/text.ts'
import { TomlFile } from '../../base/toml.ts'
import { AdminMethodInfo } from '../admin-method.ts'
import type { SchemaIssue } from '../definition.ts'
import { integer } from '../setting-types.ts'
import { camelCase, readSettings } from '../settings.ts'
import { Panel, validatePanels } from './panel.ts'
import { type DeclaredSettings, Setting, schemaOfValue } from './settings.ts'

/** Path of the descriptor inside a jar. */
export const DESCRIPTOR_PATH = 'META-INF/aether/service.toml'

/** Size limit of a descriptor. During an upgrade, two share one 64 KiB control state value. */
const STORED_BYTES_MAX = 28 * 1_024

/** Limit of public listeners. The runner's protocol can pass two sockets. */
const PUBLIC_LISTENERS_MAX = 2

/** Highest `first_port`. It leaves room for the 10 consecutive ports that a node tries. */
const FIRST_PORT_MAX = PORT_MAX - 10

const Name = z.string().check(z.regex(/^[a-z][a-z0-9_]*$/, 'must be a name in snake_case'))
const SettingName = z.pipe(Name, z.transform(camelCase))

const Settings = z.pipe(
  z.record(Name, Setting),
  z.transform((table): DeclaredSettings => {
    const entries = Object.entries(table).map(([name, setting]) => [camelCase(name), setting])
    return Object.fromEntries(entries)
  }),
)

const Listener = z.strictObject({
  /** The setting that specifies the listener's port. */
  portSetting: z.optional(SettingName),
  /**
   * Makes this a fixed listener, on loopback and the cluster address. Its default port is the
   * node's port plus this offset. If the port setting is given, it also binds to the node's `host`.
   */
  portOffset: z.optional(integer(1, 32_767)),
  /**
   * Makes this a public listener, of which there can be two. Its default port is the first free
   * port from this number on. Connections wait while the process is replaced.
   */
  firstPort: z.optional(integer(1, FIRST_PORT_MAX)),
  /** The listener exists only when this setting is given. */
  onlyWith: z.optional(SettingName),
})

const VariableName = z.string().check(z.regex(/^[A-Z_][A-Z0-9_]*$/, 'must be a name like MY_URL'))

/** A per-blueprint directory. The pattern keeps it inside the data directory. */
const BLUEPRINT_DIRECTORY = /^(?:[\w-]+\/)*\{blueprint(?:_sha256)?\}$/

const File = z.strictObject({
  /** A one-line description of the service. */
  description: z.optional(z.string()),
  /** The memory limit of the service process on each node. */
  memory: z.prefault(schemaOfValue({ type: 'bytes', min: '32MB' }), '512MB'),
  /** A setting of the type `bytes` that is added to the limit, for memory outside the heap. */
  memorySetting: z.optional(SettingName),
  /**
   * The service's working directory outlives the process. It is neither replicated nor in backups.
   */
  dataDirectory: z._default(z.boolean(), false),
  /**
   * An admin method that each node calls before a backup. It may copy the data directory's contents
   * into the service's maps and blobs. Its `items` describe what the backup will lack.
   */
  dataMethod: z.optional(z.string()),
  /**
   * With `replace`, the old version stops first. With `overlap`, both versions share their sockets
   * until the new version is healthy, which rules out fixed listeners, a data directory and a
   * placement.
   */
  upgrade: z._default(z.enum(['replace', 'overlap']), 'replace'),
  /** In a cluster, stops the process 20 seconds after its node's last contact with a majority. */
  lease: z._default(z.boolean(), true),
  /** The service's feed includes a placement. */
  placement: z._default(z.boolean(), false),
  /** Additional feed sections: `tokens`, `routes` or `tls`. */
  subscribe: z._default(z.array(z.enum(['tokens', 'routes', 'tls'])), []),
  /**
   * Declares that the service's processes use `PeerLinks`. They then reject unencrypted peer
   * connections.
   */
  links: z.optional(
    z.strictObject({
      /** The effect of a broken link, shown in the status, such as `forwarded requests fail`. */
      effect: z.string(),
    }),
  ),
  /** For bundled services only: a section of `aether.toml` that is an alias for its settings. */
  section: z.optional(Name),
  /** For bundled services only: blueprints can require it without `aether infra install`. */
  preinstalled: z._default(z.boolean(), false),
  /** The settings that a node's operator may set in `[services.<name>]`. */
  settings: z.prefault(Settings, {}),
  /** The settings that a blueprint may set in `[services.<name>]`. */
  blueprintSettings: z.prefault(Settings, {}),
  /** The service's ports on every node, by name. */
  listeners: z._default(z.record(Name, Listener), {}),
  /**
   * Environment variables for blueprints that require the service. Their `env` takes precedence.
   */
  variables: z._default(z.record(VariableName, z.string()), {}),
  /** Calls to the service go through the node to the `blueprintMethods` of its module. */
  blueprintMethods: z.optional(z.boolean()),
  /** The service's admin methods. The build writes these tables from the module. */
  admin: z._default(z.array(z.strictObject(AdminMethodInfo.shape)), []),
  /** The service's sections in the console. */
  panels: z.optional(z.array(Panel)),
  /** What `aether blueprint delete --data` does once the instances have stopped. */
  onDelete: z.prefault(
    z.strictObject({
      /** A path in the data directory that ends in `{blueprint}` or `{blueprint_sha256}`. */
      directory: z.optional(
        z.string().check(z.regex(BLUEPRINT_DIRECTORY, 'must be a path like "data/{blueprint}"')),
      ),
      /** An admin method, which is called with `blueprint` on one node until it succeeds. */
      method: z.optional(z.string()),
    }),
    {},
  ),
})

export type Listener = z.output<typeof Listener>

/** A validated descriptor with defaults applied. It is stored as JSON in the service's record. */
export type ServiceDescriptor = Readonly<Omit<z.output<typeof File>, 'memory'>> & {
  readonly memoryBytes: number
}

/**
 * Parses a descriptor. An empty file gives the defaults. An error lists each issue with its line.
 */
export function parseDescriptor(
  bytes: Uint8Array,
): Result<ServiceDescriptor, { readonly detail: string }> {
  const file = TomlFile.read(bytes)
  if (!file.ok) return err({ detail: `service.toml:${file.error.line}: ${file.error.detail}` })
  const refuse = (issues: readonly SchemaIssue[]) => {
    const lines = issues.map(({ path = [], message }) => {
      return `service.toml:${file.value.lineOf(path.map(String))}: ${message}`
    })
    return err({ detail: lines.join('\n') })
  }
  const parsed = readSettings(File, file.value.table)
  if (parsed.issues !== undefined) return refuse(parsed.issues)
  const { memory, ...rest } = parsed.value
  const descriptor = { ...rest, memoryBytes: memory as number }
  const faults = validateDescriptor(descriptor).map(([path, rule]) => {
    return { path, message: `${path.join('.')}: ${rule}` }
  })
  if (faults.length > 0) return refuse(faults)
  const sizeBytes = utf8(JSON.stringify(descriptor)).length
  if (sizeBytes <= STORED_BYTES_MAX) return ok(descriptor)
  const sizes = `${showBytes(sizeBytes)} as JSON, but the limit is ${showBytes(STORED_BYTES_MAX)}`
  return err({ detail: `service.toml is too large: its content takes ${sizes}` })
}

/**
 * Replaces each `{name}` placeholder in a descriptor's template. Other braces are left unchanged.
 */
export function fillTemplate(template: string, values: Readonly<Record<string, string>>): string {
  return template.replace(PLACEHOLDER, (whole, name) =>
    Object.hasOwn(values, name) ? `${values[name]}` : whole,
  )
}

const PLACEHOLDER = /\{([a-z][\w:]*)\}/g

type Fault = readonly [path: readonly string[], rule: string]

/** Returns the violations of rules that involve several keys of a descriptor. */
function validateDescriptor(descriptor: ServiceDescriptor): readonly Fault[] {
  const { settings, blueprintSettings, memorySetting, onDelete, upgrade, admin } = descriptor
  const faults: Fault[] = [
    ...validateSettings('settings', settings),
    ...validateSettings('blueprint_settings', blueprintSettings),
    ...validateSettingReference(['memory_setting'], memorySetting, 'bytes', settings),
    ...validateListeners(descriptor),
    ...validateVariables(descriptor),
    ...validatePanels(descriptor.panels ?? [], admin),
  ]
  if (upgrade === 'overlap' && (descriptor.dataDirectory || descriptor.placement)) {
    faults.push([
      ['upgrade'],
      '"overlap" runs two versions at once, so it cannot be combined with data_directory or placement',
    ])
  }
  if (onDelete.directory !== undefined && !descriptor.dataDirectory) {
    faults.push([['on_delete', 'directory'], 'needs data_directory = true'])
  }
  const methods = { 'on_delete.method': onDelete.method, data_method: descriptor.dataMethod }
  for (const [path, method] of Object.entries(methods)) {
    if (method === undefined || admin.some(({ name }) => name === method)) continue
    faults.push([path.split('.'), "must be the name of one of the service's admin methods"])
  }
  return faults
}

/** Parsers of `min` and `max`, for the setting types that can have them. */
const BOUND_PARSERS: Partial<Record<Setting['type'], typeof parseWholeNumber>> = {
  bytes: parseBytes,
  duration: parseDuration,
  integer: parseWholeNumber,
}

function validateSettings(table: string, settings: DeclaredSettings): readonly Fault[] {
  return Object.entries(settings).flatMap(([name, setting]): Fault[] => {
    const path = [table, snakeCase(name)]
    if (setting.type === 'certificates' && table !== 'settings') {
      return [
        [[...path, 'type'], 'certificate files can only be declared in the node-level [settings]'],
      ]
    }
    const parse = BOUND_PARSERS[setting.type]
    const invalidBound = (['min', 'max'] as const).find((key) => {
      return setting[key] !== undefined && parse?.(setting[key]) === undefined
    })
    if (invalidBound !== undefined)
      return [[[...path, invalidBound], `does not match the type ${setting.type}`]]
    if (setting.default === undefined) return []
    const { error } = z.safeParse(schemaOfValue(setting), setting.default)
    return error === undefined ? [] : [[[...path, 'default'], `must be a valid ${setting.type}`]]
  })
}

function parseWholeNumber(value: string | number): number | undefined {
  return Number.isSafeInteger(value) ? Number(value) : undefined
}

function validateSettingReference(
  path: readonly string[],
  name: string | undefined,
  type: Setting['type'] | undefined,
  settings: DeclaredSettings,
): readonly Fault[] {
  if (name === undefined) return []
  const found = Object.hasOwn(settings, name) ? settings[name] : undefined
  if (found !== undefined && (type === undefined || type === found.type)) return []
  const ofType = type === undefined ? '' : ` of type ${type}`
  return [[path, `must name one of the service's settings${ofType}`]]
}

function validateListeners({ listeners, settings, upgrade }: ServiceDescriptor): readonly Fault[] {
  const faults = Object.entries(listeners).flatMap(([name, listener]): readonly Fault[] => {
    const { portSetting, portOffset, firstPort, onlyWith } = listener
    const path = ['listeners', name]
    const isFixed = portOffset !== undefined
    const isPublic = firstPort !== undefined
    if (isFixed === isPublic) {
      return [[path, 'needs either port_offset or first_port']]
    }
    if (isFixed && upgrade === 'overlap') {
      return [
        [
          path,
          'two versions cannot share a fixed port during an overlapping upgrade: use first_port',
        ],
      ]
    }
    return [
      ...validateSettingReference([...path, 'port_setting'], portSetting, 'port', settings),
      ...validateSettingReference([...path, 'only_with'], onlyWith, undefined, settings),
    ]
  })
  const publicListeners = Object.values(listeners).filter(
    ({ firstPort }) => firstPort !== undefined,
  )
  if (publicListeners.length <= PUBLIC_LISTENERS_MAX) return faults
  return [
    ...faults,
    [['listeners'], `at most ${PUBLIC_LISTENERS_MAX} listeners can have a first_port`],
  ]
}

function validateVariables({ variables, listeners }: ServiceDescriptor): readonly Fault[] {
  const ports = Object.entries(listeners).flatMap(([name, { portOffset }]) =>
    portOffset === undefined ? [] : `port:${name}`,
  )
  const validNames = ['blueprint', 'token', 'secret', ...ports]
  return Object.entries(variables).flatMap(([variable, template]): Fault[] => {
    const placeholders = [...template.matchAll(PLACEHOLDER)]
    const unknown = placeholders.find(([, name = '']) => !validNames.includes(name))
    if (unknown === undefined) return []
    const names = validNames.map((name) => `{${name}}`).join(', ')
    return [
      [['variables', variable], `${unknown[0]} is not a valid placeholder; available: ${names}`],
    ]
  })
}
