/**
 * Finds the CLI commands in a message, and maps them to their equivalents in the console. Apart
 * from phrases that are shared as constants, only commands and flags are matched, since they are
 * public and stable.
 */
import { EMPTY_EXCLUSIVE_HINT } from '../../api-types/exclusive-text.ts'
import type { Grant } from '../../api-types/grants.ts'
import { FOR_EACH } from '../../safeguards/doctor/finding.ts'

export type Remedy =
  | { readonly kind: 'page'; readonly label: string; readonly href: string }
  | { readonly kind: 'grant'; readonly grant: Grant }
  | { readonly kind: 'require-tokens' }

const PAGES: readonly (readonly [command: RegExp, label: string, href: string])[] = [
  [/^advisories gaps/, 'Show the gaps', '/findings/gaps'],
  [/^advisories update/, 'Load advisories', '/findings'],
  [/^backup create/, 'Open Backups', '/backups'],
  [/^token (?:create|list|revoke)(?!.*--personal)/, 'Open Tokens', '/access/tokens'],
  [/^user (?:add|list|reset|remove)/, 'Open Users', '/access/users'],
  [/^access list/, 'Open Grants', '/access/grants'],
  [
    /^repo (?:status|set \S+ --(?:exclusive|quota|storage-bytes-max|url) )/,
    'Open Repositories',
    '/repositories',
  ],
  [/^cluster status\.?$/, 'Open Cluster', '/cluster'],
  [/^storage\.?$/, 'Open Storage', '/storage'],
  [/^blueprint status/, 'Open Applications', '/applications'],
  [/^infra list/, 'Open Services', '/services'],
]

/**
 * Splits a message into its leading text and the remedy, which is the console's equivalent of the
 * command that ends the message. Without a remedy, the text is the whole message.
 */
export function splitRemedy(message: string): { readonly text: string; readonly remedy?: Remedy } {
  const [, before = '', command = ''] = /^(?:(.*?): )??aether (.*)$/.exec(message) ?? []
  const remedy = remedyFor(command)
  if (remedy === undefined) return { text: message }
  const isOnlyCommand = before === '' || before === FOR_EACH
  return { text: isOnlyCommand ? '' : `${before}:`, remedy }
}

/**
 * Replaces the CLI commands that set a proxy's password or `exclusive` with directions to the "Edit
 * settings" form on the repository page.
 */
export function withEditSettings(advice: string): string {
  return advice
    .replace(
      /aether repo set \S+ --username <name> --password/,
      'choose Edit settings, and fill in Upstream credentials',
    )
    .replace(EMPTY_EXCLUSIVE_HINT, '(or “none”)')
    .replace(
      /aether repo set \S+ --exclusive \S+$/,
      'choose Edit settings, and fill in Exclusive groups.',
    )
}

const CHECKBOX_FLAG =
  /(?:add|repeat this command with) --(?:force|inherit|data|modules|allow-[\w-]+)|aether blueprint rollback .* --allow-blocked/g

/** Replaces the flags and commands for which a form or a slice's row has a control. */
export function withControls(message: string): string {
  return message
    .replace(CHECKBOX_FLAG, 'select the matching checkbox')
    .replace(/aether delete \S+ --modules --repository \S+$/, 'choose Delete on its page.')
    .replace(/aether blueprint restart \S+ \S+$/, 'choose Restart for the slice')
    .replace(/aether blueprint scale \S+ \S+ (\d+)$/, 'choose Scale, and enter $1')
}

/**
 * Matches a shell command in a message: either a `(umask …)` subshell, or a known program name at
 * the start or after a colon, up to the end of the clause.
 */
const COMMAND =
  /(\(umask [^)]*\)|(?<=^|: )(?:aether|chmod|systemctl|timedatectl|ulimit) .*?(?=[.,](?: |$)|$))/

/** Splits a message so that every second part is a shell command. */
export function splitCommands(message: string): readonly string[] {
  return message.split(COMMAND)
}

function remedyFor(command: string): Remedy | undefined {
  if (command === 'access require-tokens') return { kind: 'require-tokens' }
  const [, subject, repository] =
    /^grant ([\w:.@+-]+) read(?: --repository ([\w-]+))?\.?$/.exec(command) ?? []
  if (subject !== undefined)
    return { kind: 'grant', grant: { subject, action: 'read', repository } }
  const [, group, artifact] = /^claim share ([\w.-]+):([\w.-]+) /.exec(command) ?? []
  if (artifact !== undefined) {
    return {
      kind: 'page',
      label: 'Allow upstream versions',
      href: `/artifacts/${group}/${artifact}?tab=versions`,
    }
  }
  const [, application] =
    /^blueprint (?:history|rollback(?= \S+ --revision \d+$)) ([\w-]+)/.exec(command) ?? []
  if (application !== undefined) {
    return { kind: 'page', label: 'Open History', href: `/applications/${application}/history` }
  }
  for (const [pattern, label, href] of PAGES) {
    if (pattern.test(command)) return { kind: 'page', label, href }
  }
  return undefined
}
