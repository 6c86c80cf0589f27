import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readConfig } from '../../../../src/node/config/config.ts'
import { temporaryDirectory } from '../../../support/fixture/server.ts'

const LDAP = '[sign_in.ldap]\nurl = "ldaps://dc.test"\nbase = "dc=test"\n'
const OIDC = '[sign_in.oidc]\nissuer = "https://sso.test"\nclient_id = "aether"\n'

function read(toml: string) {
  const config = join(temporaryDirectory(), 'aether.toml')
  writeFileSync(config, toml)
  return readConfig({ config }, {})
}

test('a provider needs only its address', () => {
  expect(read(LDAP).value.signIn).toMatchObject({
    recheck: 600_000,
    ldap: { userAttribute: 'uid' },
  })
  expect(read(OIDC).value.signIn).toMatchObject({ oidc: { groupsClaim: 'groups' } })
})

test.each([
  ['[sign_in]\nrecheck = "1m"\n', 'either [sign_in.oidc] or [sign_in.ldap]'],
  [LDAP + OIDC, 'either [sign_in.oidc] or [sign_in.ldap]'],
  [`${LDAP}bind_dn = "cn=a"`, 'bind_dn and bind_password_file together'],
  [`${LDAP}bind_password = "secret"\nbind_dn = "cn=a"`, 'unknown key bind_password'],
  [`${LDAP}user_filter = "uid=*"`, 'aether.toml:4: '],
  [OIDC.replace('https', 'http'), 'must be an https URL'],
  [OIDC.replace(/client_id.*/, ''), 'client_id'],
  [`[sign_in]\nrecheck = 10\n${OIDC}`, 'must be a duration'],
])('refuses wrong settings (case %#)', (toml, message) => {
  const { detail } = read(toml).error
  expect(detail).toContain(message)
  expect(detail).not.toContain('"secret"')
})
