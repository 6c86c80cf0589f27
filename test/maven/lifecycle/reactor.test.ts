import { expect, test } from 'vitest'
import { matchModules, unknownModulesOf } from '../../../src/maven/lifecycle/promotion/reactor.ts'

const ROOT = 'io/jsonwebtoken/jjwt-root'
const EXTENSIONS = 'io/jsonwebtoken/jjwt-extensions'

function jjwtWith(modules: string[]) {
  return [
    { artifactDirectory: ROOT, modules: ['api', 'extensions'] },
    { artifactDirectory: EXTENSIONS, parent: ROOT, modules },
    { artifactDirectory: 'io/jsonwebtoken/jjwt-api', parent: ROOT, modules: [] },
    { artifactDirectory: 'io/jsonwebtoken/jjwt-gson', parent: ROOT, modules: [] },
  ]
}

test("an aggregator's modules may inherit from its parent", () => {
  const projects = jjwtWith(['gson'])
  expect(unknownModulesOf(projects)).toEqual([])
  expect(matchModules(projects, () => true).get(projects[1]).found).toEqual([projects[3]])
})

test("the parent's own module does not stand in for a missing one of the same name", () => {
  expect(unknownModulesOf(jjwtWith(['api', 'jackson']))).toEqual([
    { artifactDirectory: EXTENSIONS, modules: ['api', 'jackson'] },
  ])
})
