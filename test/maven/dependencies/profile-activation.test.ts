import { expect, test } from 'vitest'
import { resolveClassPath } from '../../../src/maven/dependencies/class-path.ts'
import {
  isAbsolutePath,
  systemPropertiesOf,
} from '../../../src/maven/dependencies/profile-activation.ts'
import { ACTIVATIONS, expectedOf, profilesIn, projectsWith } from './activations.ts'
import { sourceOf } from './poms.ts'

test.each(ACTIVATIONS)('decides on a profile with %s', async (...row) => {
  const source = sourceOf(projectsWith(row[0]))
  const system = systemPropertiesOf(25, 'linux', 'x64')
  for (const [artifactId, expected] of Object.entries(expectedOf(row))) {
    const project = { groupId: 'g', artifactId, version: '1' }
    const { value } = await resolveClassPath(project, source, system)
    expect(profilesIn(value.jars.map(({ file }) => file.artifactId)), artifactId).toBe(expected)
  }
})

test.each(['java.home', 'user.home', 'env.JAVA_HOME'])('a path below %s is absolute', (name) => {
  expect(isAbsolutePath(`\${${name}}/lib/jrt-fs.jar`)).toBe(true)
  expect(isAbsolutePath(`lib/\${${name}}`)).toBe(false)
})
