/**
 * `service.toml`: all that the platform knows of a service. See docs/extend/service-descriptor.md.
 */

import * as z from 'zod/mini'
import { utf8 } from '../../base/bytes.ts'
import { parseBytes, parseDuration, showBytes } from '../../base/quantity.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { snakeCase } from '../../base/text.ts'
import { TomlFile } from '../../base/toml.ts'
import { AdminMethodInfo } from '../admin-method.ts'
import type { SchemaIssue } from '../definition.ts'
import { integer } from '../setting-types.ts'
import { camelCase, readSettings } from '../settings.ts'
import { faultsInPanels, Panel } from './panel.ts'
import { type DeclaredSettings, PORT_MAX, Setting, schemaOfValue } from './settings.ts'

/** Where the descriptor is inside a jar. */
export const DESCRIPTOR_PATH = 'META-INF/aether/service.toml'

/** Two descriptors share one value of the control state, of 64 KiB, during an upgrade. */
const STORED_BYTES_MAX = 28 * 1_024

/** The protocol of the runner has room for two sockets. */
const PUBLIC_LISTENERS_MAX = 2

const Name = z.string().check(z.regex(/^[a-z][a-z0-9_]*$/, 'must be a name in snake_case'))
const SettingName = z.pipe(Name, z.transform(camelCase))

const Settings = z.pipe(
  z.record(Name, Setting),
  z.transform((table): DeclaredSettings => {
    return Object.fromEntries(Object.entries(table).map(([name, it]) => [camelCase(name), it]))
  }),
)

const Listener = z.strictObject({
  /** The setting that gives its port. */
  portSetting: z.optional(SettingName),
  /**
   * A fixed listener, on loopback and the cluster's address: without the setting, its port is this
   * far above the node's. With the setting it is bound on the node's `host` too.
   */
  portOffset: z.optional(integer(1, 32_767)),
  /**
   * A public listener, of which there are at most two: without the setting, it takes the first free
   * port from here on. Connections wait while the process is replaced.
   */
  firstPort: z.optional(integer(1, PORT_MAX - 10)),
  /** The listener exists only when this setting is given. */
  onlyWith: z.optional(SettingName),
})

const VariableName = z.string().check(z.regex(/^[A-Z_][A-Z0-9_]*$/, 'must be a name like MY_URL'))

/** Each blueprint has its own, and it cannot lie outside the data directory. */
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
  /** An admin method whose `items` describe the contents of that directory on all nodes. */
  dataMethod: z.optional(z.string()),
  /**
   * With `replace` the old version stops first. With `overlap` both share their sockets until the
   * new version is healthy, which excludes fixed listeners, a data directory and a placement.
   */
  upgrade: z._default(z.enum(['replace', 'overlap']), 'replace'),
  /** In a cluster, stops the process 20 seconds after its node's last contact with a majority. */
  lease: z._default(z.boolean(), true),
  /** The service's feed has a placement. */
  placement: z._default(z.boolean(), false),
  /** Additional feed sections: `tokens`, `routes` or `tls`. */
  subscribe: z._default(z.array(z.enum(['tokens', 'routes', 'tls'])), []),
  /**
   * For a service whose processes use `PeerLinks`. They then reject unencrypted peer connections.
   */
  links: z.optional(
    z.strictObject({
      /** What fails while a link does, for the status: `forwarded requests fail`. */
      effect: z.string(),
    }),
  ),
  /** For bundled services only: a section of `aether.toml` that stands for its settings. */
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

/** A checked descriptor with all defaults. It is stored as JSON in the record of its service. */
export type ServiceDescriptor = Readonly<Omit<z.output<typeof File>, 'memory'>> & {
  readonly memoryBytes: number
}

/** Reads a descriptor; an empty one has all defaults. A refusal has each fault with its line. */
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
  const read = readSettings(File, file.value.table)
  if (read.issues !== undefined) return refuse(read.issues)
  const { memory, ...rest } = read.value
  const descriptor = { ...rest, memoryBytes: memory as number }
  const faults = faultsIn(descriptor).map(([path, rule]) => {
    return { path, message: `${path.join('.')}: ${rule}` }
  })
  if (faults.length > 0) return refuse(faults)
  const { length } = utf8(JSON.stringify(descriptor))
  if (length <= STORED_BYTES_MAX) return ok(descriptor)
  const sizes = `${showBytes(length)} as JSON, but the limit is ${showBytes(STORED_BYTES_MAX)}`
  return err({ detail: `service.toml is too large: its content takes ${sizes}` })
}

/** Replaces each `{name}` of a template in a descriptor; other braces stay. */
export function fillTemplate(template: string, values: Readonly<Record<string, string>>): string {
  return template.replace(PLACEHOLDER, (whole, name) =>
    Object.hasOwn(values, name) ? `${values[name]}` : whole,
  )
}

const PLACEHOLDER = /\{([a-z][\w:]*)\}/g

type Fault = readonly [path: readonly string[], rule: string]

/** What only shows when the parts of a descriptor are read together. */
function faultsIn(descriptor: ServiceDescriptor): readonly Fault[] {
  const { settings, blueprintSettings, memorySetting, onDelete, upgrade, admin } = descriptor
  const faults: Fault[] = [
    ...faultsInSettings('settings', settings),
    ...faultsInSettings('blueprint_settings', blueprintSettings),
    ...faultsInReference(['memory_setting'], memorySetting, 'bytes', settings),
    ...faultsInListeners(descriptor),
    ...faultsInVariables(descriptor),
    ...faultsInPanels(descriptor.panels ?? [], admin),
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

function faultsInSettings(table: string, settings: DeclaredSettings): readonly Fault[] {
  return Object.entries(settings).flatMap(([name, setting]): Fault[] => {
    const path = [table, snakeCase(name)]
    if (setting.type === 'certificates' && table !== 'settings') {
      return [
        [[...path, 'type'], 'certificate files can only be declared in the node-level [settings]'],
      ]
    }
    const parse = { bytes: parseBytes, duration: parseDuration, integer: wholeNumber }[
      setting.type as string
    ]
    const bound = (['min', 'max'] as const).find((key) => {
      return setting[key] !== undefined && parse?.(setting[key]) === undefined
    })
    if (bound !== undefined) return [[[...path, bound], `does not match the type ${setting.type}`]]
    if (setting.default === undefined) return []
    const { error } = z.safeParse(schemaOfValue(setting), setting.default)
    return error === undefined ? [] : [[[...path, 'default'], `must be a valid ${setting.type}`]]
  })
}

function wholeNumber(given: string | number): number | undefined {
  return Number.isSafeInteger(given) ? Number(given) : undefined
}

function faultsInReference(
  path: readonly string[],
  name: string | undefined,
  type: Setting['type'] | undefined,
  settings: DeclaredSettings,
): readonly Fault[] {
  if (name === undefined) return []
  const found = Object.hasOwn(settings, name) ? settings[name] : undefined
  if (found !== undefined && (type ?? found.type) === found.type) return []
  return [
    [
      path,
      `must name one of the service's settings${type === undefined ? '' : ` of type ${type}`}`,
    ],
  ]
}

function faultsInListeners({ listeners, settings, upgrade }: ServiceDescriptor): readonly Fault[] {
  const faults = Object.entries(listeners).flatMap(([name, listener]): readonly Fault[] => {
    const { portSetting, portOffset, firstPort, onlyWith } = listener
    const path = ['listeners', name]
    if ((portOffset === undefined) === (firstPort === undefined)) {
      return [[path, 'needs either port_offset or first_port']]
    }
    if (portOffset !== undefined && upgrade === 'overlap') {
      return [
        [
          path,
          'two versions cannot share a fixed port during an overlapping upgrade: use first_port',
        ],
      ]
    }
    return [
      ...faultsInReference([...path, 'port_setting'], portSetting, 'port', settings),
      ...faultsInReference([...path, 'only_with'], onlyWith, undefined, settings),
    ]
  })
  const { length } = Object.values(listeners).filter(({ firstPort }) => firstPort !== undefined)
  if (length <= PUBLIC_LISTENERS_MAX) return faults
  return [
    ...faults,
    [['listeners'], `at most ${PUBLIC_LISTENERS_MAX} listeners can have a first_port`],
  ]
}

function faultsInVariables({ variables, listeners }: ServiceDescriptor): readonly Fault[] {
  const ports = Object.entries(listeners).flatMap(([name, { portOffset }]) =>
    portOffset === undefined ? [] : `port:${name}`,
  )
  const known = ['blueprint', 'token', 'secret', ...ports]
  return Object.entries(variables).flatMap(([variable, template]): Fault[] => {
    const unknown = [...template.matchAll(PLACEHOLDER)].find(([, it = '']) => !known.includes(it))
    if (unknown === undefined) return []
    const names = known.map((name) => `{${name}}`).join(', ')
    return [
      [['variables', variable], `${unknown[0]} is not a valid placeholder; available: ${names}`],
    ]
  })
}
