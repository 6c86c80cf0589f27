import { expect, test } from 'vitest'
import { isAbsolutePath } from '../../../src/maven/dependencies/profile-activation.ts'

test.each(['java.home', 'user.home', 'env.JAVA_HOME'])('a path below %s is absolute', (name) => {
  expect(isAbsolutePath(`\${${name}}/lib/jrt-fs.jar`)).toBe(true)
  expect(isAbsolutePath(`lib/\${${name}}`)).toBe(false)
})
