import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse } from 'smol-toml'
import { expect, test } from 'vitest'
import { remarksOnLdap } from '../../../../src/migration/nexus/ldap.ts'
import { LdapProvider } from '../../../../src/node/access/users/ldap.ts'
import { SignInSection } from '../../../../src/node/access/users/settings.ts'
import { readSettings } from '../../../../src/slice/index.ts'
import { Directory, isSlapdMissing } from '../../../node/access/directory.ts'
import { temporaryDirectory } from '../../../support/fixture/server.ts'

const isSkipped = isSlapdMissing && process.env['AETHER_REQUIRE_CLIENTS'] !== '1'

test.skipIf(isSkipped)(
  'the section for the LDAP of a Nexus signs people in at OpenLDAP',
  async () => {
    const directory = await Directory.create()
    await directory.addUser('alice', 'developers')
    await directory.addUser('bob', 'janitors')
    const [remark] = remarksOnLdap([
      {
        protocol: 'LDAP',
        host: '127.0.0.1',
        port: directory.port,
        searchBase: 'dc=acme,dc=test',
        authScheme: 'SIMPLE',
        authUsername: 'cn=root,dc=acme,dc=test',
        userObjectClass: 'inetOrgPerson',
        userIdAttribute: 'uid',
        userLdapFilter: 'sn=a*',
        ldapGroupsAsRoles: true,
        groupType: 'STATIC',
        groupObjectClass: 'groupOfNames',
        groupMemberAttribute: 'member',
        groupMemberFormat: `\${dn}`,
      },
    ])
    const secret = join(temporaryDirectory(), 'ldap.secret')
    writeFileSync(secret, 'root password')
    const [section] = /\[sign_in\.ldap\](\n\w+ = .*)+/.exec(remark)
    const table = parse(section.replace('/etc/aether/ldap.secret', secret))
    const provider = new LdapProvider(readSettings(SignInSection, table.sign_in).value.ldap)
    const alice = await provider.signIn('alice', 'password of alice')
    expect(alice.value).toMatchObject({ name: 'alice', groups: ['developers'] })
    expect((await provider.signIn('bob', 'password of bob')).ok).toBe(false)
  },
)
