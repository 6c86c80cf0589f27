import { beforeAll, expect, test } from 'vitest'
import { type Actor, startCompany } from '../../node/access/fixture.ts'

let admin: Actor

beforeAll(async () => {
  admin = (await startCompany()).admin
  for (const name of ['shop-api', 'shop-web', 'workshop-api'])
    await admin.deploy(`com.acme:${name}:1`)
})

test.each([
  ['shop-*', ['shop-api', 'shop-web']],
  ['*-api', ['shop-api', 'workshop-api']],
  ['com.acme:s*p*b', ['shop-web']],
  ['com.acme:shop-*:1', ['shop-api', 'shop-web']],
  ['com.acme.*', ['shop-api', 'shop-web', 'workshop-api']],
  ['com.acme:*', ['shop-api', 'shop-web', 'workshop-api']],
  ['shop-api*api', []],
])('search %s matches whole names', async (query, names) => {
  const { hits } = await admin.json(`search ${query}`)
  expect(hits.map(({ artifactId }) => artifactId).sort()).toEqual(names)
})

test.each(['a:lib:1', 'b:lib', 'c', 'd/lib/1/', 'e/lib/1/lib-1.pom', 'f:l*:1', 'g:lib:3'])(
  'the dry run of delete %s counts what the delete then takes',
  async (target) => {
    const [group] = target
    for (const name of [':lib:1', ':lib:2', '.lib:below:1']) await admin.deploy(group + name)
    for (const path of [
      '1/notes.txt',
      '1/site/index.html',
      '1/jars/lib.jar',
      '1/ivys/ivy.xml',
      '3/jars/lib.jar',
      '3/ivys/ivy.xml',
      'notes.txt',
    ]) {
      await admin.send('PUT', `releases/${group}/lib/${path}`, path)
    }
    const command = `delete ${target} --repository releases --json`
    const planned = await admin.run(`${command} --dry-run`)
    const done = await admin.run(command)
    const amountOf = ({ exitCode, stdout }) => [
      exitCode,
      JSON.parse(stdout).files,
      JSON.parse(stdout).bytes,
    ]
    expect(amountOf(planned)).toEqual(amountOf(done))
    expect(done.exitCode).toBe(0)
  },
)
