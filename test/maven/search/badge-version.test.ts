import { expect, test } from 'vitest'
import { parseArtifactSelector } from '../../../src/maven/model/selector.ts'
import { badgeVersion } from '../../../src/maven/search/details/badge-version.ts'
import { openLifecycle, unwrap } from '../lifecycle-fixture.ts'

test('a badge shows the newest final release, and a pre-release only until there is one', async () => {
  const { deploy, reader, repository } = await openLifecycle()
  const scope = { membersFor: () => [repository] }
  const shown = []
  for (const version of ['3-SNAPSHOT', '1-rc1', '1-jre', '2-pr7.1']) {
    await deploy(`g:a:${version}`)
    shown.push(unwrap(await badgeVersion(reader, scope, unwrap(parseArtifactSelector('g:a')))))
  }
  expect(shown).toEqual(['3-SNAPSHOT', '1-rc1', '1-jre', '1-jre'])
})
