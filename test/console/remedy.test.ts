import { expect, test } from 'vitest'
import { exclusiveWarning } from '../../src/api-types/exclusive-text.ts'
import {
  splitCommands,
  splitRemedy,
  withControls,
  withEditSettings,
} from '../../src/console/components/remedy.ts'

test.each([
  ['aether access require-tokens', '', { kind: 'require-tokens' }],
  [
    'group:qa may not: aether grant group:qa read --repository new',
    'group:qa may not:',
    { grant: { subject: 'group:qa', action: 'read', repository: 'new' } },
  ],
  ['see what takes the space: aether storage', 'see what takes the space:', { href: '/storage' }],
  ['for each: aether repo set <name> --quota <size>', '', { href: '/repositories' }],
  [
    'otherwise: aether claim share org.lib:lib --with central',
    'otherwise:',
    { href: '/artifacts/org.lib/lib?tab=versions' },
  ],
  [
    'To go back: aether blueprint rollback shop --revision 2',
    'To go back:',
    { href: '/applications/shop/history' },
  ],
])('offers a button for "%s"', (message, text, remedy) => {
  expect(splitRemedy(message)).toMatchObject({ text, remedy })
})

test.each([
  'no command at all',
  'set tls_key, then: aether cluster rolling-restart',
  'aether grant group:qa read --group com.acme',
  'See your tokens: aether token list --personal',
])('keeps "%s" as text', (text) => {
  expect(splitRemedy(text)).toEqual({ text })
})

test.each([
  ['edit aether.toml on this node', []],
  ['chmod 600 /etc/aether/backup.key', ['chmod 600 /etc/aether/backup.key']],
  [
    'create a key with (umask 077; openssl rand -hex 32 > a.key). Then: aether doctor. Done.',
    ['(umask 077; openssl rand -hex 32 > a.key)', 'aether doctor'],
  ],
])('finds the commands in "%s"', (message, commands) => {
  const parts = splitCommands(message)
  expect(parts.filter((_, at) => at % 2 === 1)).toEqual(commands)
  expect(parts.join('')).toBe(message)
})

test.each([[[]], [['com.partner', 'io.partner']]])(
  "a proxy's page points to its own form for the exclusive groups %j",
  (groupIds) => {
    const text = withEditSettings(exclusiveWarning('partner', groupIds))
    expect(text).toMatch(/choose Edit settings, and fill in Exclusive groups\.$/)
    expect(splitRemedy(text)).toEqual({ text })
  },
)

test.each([
  ['To delete it anyway, add --force.', 'To delete it anyway, select the matching checkbox.'],
  ['If it is the same, add --inherit.', 'If it is the same, select the matching checkbox.'],
  ['To do so, add --data.', 'To do so, select the matching checkbox.'],
  [
    'Remove it: aether blueprint delete shop --data',
    'Remove it: aether blueprint delete shop --data',
  ],
  [
    'Or: aether blueprint rollback a --revision 1 --allow-blocked',
    'Or: select the matching checkbox',
  ],
  ['Or: aether delete a:b:1 --modules --repository releases', 'Or: choose Delete on its page.'],
  ['Or add --allow-missing-modules.', 'Or select the matching checkbox.'],
  ['spread them: aether blueprint restart shop web', 'spread them: choose Restart for the slice'],
  ['add one: aether blueprint scale shop web 3', 'add one: choose Scale, and enter 3'],
])('names the control for "%s"', (message, text) => {
  expect(withControls(message)).toBe(text)
})
