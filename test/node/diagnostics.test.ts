import { chmodSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readConfig } from '../../src/node/config/config.ts'
import { collectDiagnostics } from '../../src/node/diagnostics.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'

test('names the files of the first token and of both secrets if others may read them', async () => {
  const directory = temporaryDirectory()
  const files = ['token', 'secret', 'previous'].map((name) => join(directory, name))
  for (const file of files) {
    writeFileSync(file, 's'.repeat(32))
    chmodSync(file, 0o644)
  }
  const [token, secret, previous] = files
  const config = readConfig(
    {},
    {
      AETHER_ADMIN_TOKEN_FILE: token,
      AETHER_CLUSTER_ID: 'n1',
      AETHER_CLUSTER_PEERS: 'n1=127.0.0.1:8090',
      AETHER_CLUSTER_SECRET_FILE: secret,
      AETHER_CLUSTER_PREVIOUS_SECRET_FILE: previous,
    },
  )
  if (!config.ok) throw new Error(config.error.detail)
  expect((await collectDiagnostics(config.value, undefined, [])).openKeyFiles).toEqual(files)
})

test.each(['acme_eab_key_file', 'acmeEabKeyFile'])(
  "hides a binding's key that was put into %s by mistake",
  async (name) => {
    const path = join(temporaryDirectory(), 'aether.toml')
    writeFileSync(path, `acme_eab_key_id = "aether"\n${name} = "c2VjcmV0"`)
    const diagnostics = await collectDiagnostics(
      readConfig({ config: path }, {}).value,
      undefined,
      [],
    )
    expect(diagnostics.settings).toEqual({ acme_eab_key_id: 'aether', [name]: '[hidden]' })
  },
)
