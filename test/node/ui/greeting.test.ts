import { expect, test } from 'vitest'
import { Authenticator } from '../../../src/node/access/authenticator.ts'
import { greeting } from '../../../src/node/ui/greeting.ts'

const URL = 'http://127.0.0.1:8080'
const FIRST = {
  baseUrl: URL,
  homeUrl: URL,
  anonymous: new Authenticator('all').anonymous({}),
  hasCentral: false,
  freshToken: 'secret',
  printsToken: true,
  link: 'the-link',
}

test('the first start prints the token and the next commands on a part of one screen', () => {
  const text = greeting(FIRST)
  expect(text.split('\n').length).toBeLessThan(20)
  expect(text).toMatch(/token:\n +secret\n.*once.*\n +the-link\n/)
  expect(text).toContain('may deploy and delete without a token')
  expect(text.match(/(?<=^ +)aether .*/gm)).toEqual([
    'aether console',
    'aether repo add central',
    'aether setup maven --write',
    'aether deploy my-app.jar',
  ])
})

test('a log gets the command that shows the token', () => {
  const text = greeting({ ...FIRST, printsToken: false, runAsNode: 'sudo -Hu aether ' })
  expect(text).toContain('    sudo -Hu aether aether token show-admin\n')
  expect(text).not.toContain('secret')
})

test('a closed node with a proxy of Central says neither', () => {
  const anonymous = new Authenticator('none').anonymous({})
  const text = greeting({ ...FIRST, anonymous, hasCentral: true, freshToken: undefined })
  expect(text).not.toMatch(/token|central/i)
})

test('names the server to the client that would not find it', () => {
  const text = greeting({ ...FIRST, homeUrl: 'http://127.0.0.1:8081', command: '/opt/aether' })
  expect(text).toContain(' /opt/aether deploy my-app.jar --server http://127.0.0.1:8081\n')
})
