/** Generates the reference pages for `aether.toml`, blueprints and service descriptors. */
import { readFileSync } from 'node:fs'
import { parse } from 'smol-toml'
import { ALL_SETTINGS } from '../../src/api-types/repository-settings.ts'
import { code, page, sentence, table } from './markdown.ts'
import { keysTable } from './schema-keys.ts'

const UNITS = `Sizes are written like \`"512MB"\`, where a KB has 1,024 bytes, and a bare number is bytes. Durations
take \`ms\`, \`s\`, \`m\`, \`h\`, \`d\`, \`w\` and \`y\`.`

export function settingsPage(): string {
  return page('Settings in aether.toml', [
    `A top-level key can also be the variable \`AETHER_<KEY>\`, and a key of \`[cluster]\` the variable
\`AETHER_CLUSTER_<KEY>\`. Paths are relative to the working directory, except in \`[cluster]\`. Changes
take effect when the node restarts. Inside a value, \`\${NAME}\` and \`~\` are plain text, and get a
warning.`,
    `${UNITS} A bare duration is seconds in the settings of a service,\nand rejected elsewhere in this file.`,
    '## Node',
    keysTable('node/config/config.ts', 'const Settings'),
    '## Artifacts',
    keysTable('maven/repositories/settings.ts', 'const ArtifactSection'),
    '## Repositories',
    `These are the keys of \`[repositories.<name>]\` besides \`type\`. With dashes, they are also options of
\`aether repo add\` and \`set\`, where an empty value restores the default.`,
    table(
      ['Key', 'Repositories', 'Type', 'Meaning'],
      ALL_SETTINGS.map(({ name, of, type, help }) => {
        const key = name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)
        return [code(key), of.join(', '), type, sentence(help)]
      }),
    ),
    '## [cluster]',
    keysTable('node/config/cluster-section.ts', 'const ClusterSection'),
    '## [sign_in]',
    keysTable('node/access/users/settings.ts', 'const SignInSection'),
    '### [sign_in.oidc]',
    keysTable('node/access/users/settings.ts', 'const OidcSection'),
    '### [sign_in.ldap]',
    keysTable('node/access/users/settings.ts', 'const LdapSection'),
    '## [backup]',
    keysTable('node/config/backup-section.ts', 'const BackupSection'),
    '## [storage]',
    keysTable('node/config/storage-section.ts', 'const StorageSection'),
    '## [mirror]',
    keysTable('node/config/config.ts', '  mirror: z'),
    '## [routing]',
    declaredTable(readDescriptor('routing').settings),
    '## [caching]',
    declaredTable(readDescriptor('cache').settings),
    '## [services.messaging]',
    declaredTable(readDescriptor('messaging').settings),
    '## [services.files]',
    declaredTable(readDescriptor('files').settings),
  ])
}

export function blueprintPage(): string {
  return page('Blueprints', [
    `${UNITS} A bare duration is seconds.`,
    '## [blueprint]',
    keysTable('platform/blueprint/blueprint.ts', '  blueprint: z.strictObject'),
    '## [slices]',
    'Each table `[slices."groupId:artifactId:version"]` is one slice.',
    keysTable('platform/blueprint/slice.ts', 'const Settings'),
    '### instances',
    'These are the keys of a range. Each target is for one instance.',
    keysTable('platform/blueprint/autoscaling.ts', 'const Range'),
    '## [routing]',
    'The value of a [route](../platform/routing.md) is the name of a slice, or a table of these keys.',
    keysTable('platform/blueprint/route.ts', '  z.strictObject('),
    '## [before_rollout]',
    'The [task](../platform/tasks.md) that must succeed before a new revision starts.',
    keysTable('platform/blueprint/before-rollout.ts', 'export const BeforeRolloutSettings'),
    '## [caches]',
    `The section is for all 16 databases. \`[caches.1]\` is for one of them, and \`[caches.prices]\` for a
cache of a slice.`,
    keysTable('platform/blueprint/caches.ts', 'const Table'),
    '## Services',
    'A service takes settings from `[services.<name>]`, and gives variables to the instances.',
    ...serviceSection('caching', readDescriptor('cache')),
    ...serviceSection('messaging', readDescriptor('messaging')),
    ...serviceSection('files', readDescriptor('files')),
  ])
}

export function descriptorPage(): string {
  const panel = 'slice/service/panel.ts'
  return page('Keys of service.toml', [
    'The [guide](../extend/service-descriptor.md) has examples.',
    keysTable('slice/service/descriptor.ts', 'const File'),
    '## Settings',
    keysTable('slice/service/settings.ts', 'const Setting ='),
    '## Listeners',
    keysTable('slice/service/descriptor.ts', 'const Listener'),
    '## [on_delete]',
    keysTable('slice/service/descriptor.ts', '  onDelete: z'),
    '## Panels',
    keysTable(panel, 'const Panel ='),
    '### Actions',
    keysTable(panel, 'const PanelAction'),
    '### Views',
    'These keys control how panels and actions display responses.',
    keysTable(panel, 'const view'),
    '### Figures and columns',
    keysTable(panel, 'const PanelField'),
  ])
}

type SettingDeclarations = Record<string, { type: string; default?: unknown; description: string }>

type Descriptor = {
  settings: SettingDeclarations
  blueprint_settings?: SettingDeclarations
  variables: Record<string, string>
}

function readDescriptor(folder: string): Descriptor {
  const file = new URL(`../../src/${folder}/service.toml`, import.meta.url)
  return parse(readFileSync(file, 'utf8')) as Descriptor
}

function declaredTable(settings: SettingDeclarations): string {
  const rows = Object.entries(settings).map(([name, setting]) => {
    const defaultValue = code(JSON.stringify(setting.default) ?? '')
    return [code(name), setting.type, defaultValue, sentence(setting.description)]
  })
  return table(['Key', 'Type', 'Default', 'Meaning'], rows)
}

function serviceSection(name: string, { blueprint_settings, variables }: Descriptor): string[] {
  const rows = Object.entries(variables).map((pair) => pair.map(code))
  const settings = blueprint_settings === undefined ? [] : [declaredTable(blueprint_settings)]
  return [`### ${name}`, ...settings, table(['Variable', 'Value'], rows)]
}
