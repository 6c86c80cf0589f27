import { parse } from 'smol-toml'
import { expect, test } from 'vitest'
import { planChanges } from '../../../../src/configuration/plan.ts'
import { ConfigurationFile } from '../../../../src/configuration/read-file.ts'

function callsBetween(before: string, after: string) {
  const [server, file] = [before, after].map((text) => new ConfigurationFile(parse(text)))
  expect([...server.faults, ...file.faults]).toEqual([])
  const added = new Set([...server.repositories.keys()].filter((name) => name !== 'public'))
  const state = { ...server, added, webhookDigests: new Map() }
  const changes = planChanges(file, state, { prune: true, variables: {} })
  return changes.flatMap(({ name, calls }) => calls.map((call) => ({ name, ...call })))
}

test('closes before it opens, and sets rules that delete last', () => {
  const before = `
    repositories.public = { type = "group", members = ["old"] }
    repositories.old = { type = "hosted", versions = "any" }
    repositories.olds = { type = "group", members = ["old"] }
    blocks."g:a:1" = "narrow"
    grants = [{ subject = "anonymous", action = "read" }, { subject = "user:a", action = "admin" }]`
  const after = `
    repositories.public = { type = "group", members = ["inner"] }
    repositories.inner = { type = "group", members = ["own"] }
    repositories.own = { type = "hosted", versions = "any", keep_age = "1y" }
    blocks."g:a" = "wide"
    grants = [{ subject = "user:B", action = "admin" }]`
  const calls = callsBetween(before, after)
  expect(calls.map(({ kind, name }) => `${kind} ${name}`)).toEqual([
    'block g:a',
    'revoke to anonymous to read everything',
    'add-repository own',
    'add-repository inner',
    'set-repository public',
    'remove-repository olds',
    'remove-repository old',
    'grant to user:b to administer',
    'unblock g:a:1',
    'set-cleanup own',
    'revoke to user:a to administer',
  ])
  expect(calls[2].settings).toEqual({ type: 'hosted', versions: 'any', joinsPublic: false })
})

test('sends a stored password again only for another server or user', () => {
  const proxy = (url: string, user: string) =>
    `repositories.a = { type = "proxy", url = "${url}", username = "${user}", password = "\${A}" }`
  const changed = (after: string) =>
    callsBetween(proxy('https://a.example/m2', 'me'), after).flatMap((it) =>
      Object.keys(it.settings),
    )
  expect(changed(proxy('https://a.example/m2/', 'me'))).toEqual([])
  expect(changed(proxy('https://a.example/m3', 'me'))).toEqual(['url'])
  expect(changed(proxy('https://b.example/m2', 'me'))).toEqual(['url', 'password'])
  expect(changed(proxy('https://a.example/m2', 'you'))).toEqual(['username', 'password'])
})

test.each(['"hunter2"', '["hunter2"]'])('the invalid password %s is not quoted', (password) => {
  const text = `repositories.a = { type = "proxy", url = "https://a.example", password = ${password} }`
  const { faults } = new ConfigurationFile(parse(text))
  expect(faults[0].path).toEqual(['repositories', 'a', 'password'])
  expect(JSON.stringify(faults)).not.toContain('hunter2')
})

test.each(['password-file', 'password_variable'])('an invalid %s is not quoted', (key) => {
  const text = `repositories.a = { type = "proxy", url = "https://a.example", ${key} = 271828 }`
  const { faults } = new ConfigurationFile(parse(text))
  expect(faults).not.toEqual([])
  expect(JSON.stringify(faults)).not.toContain('271828')
})
