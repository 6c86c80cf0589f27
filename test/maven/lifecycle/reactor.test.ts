import { expect, test } from 'vitest'
import { reactorOf } from '../../../src/maven/lifecycle/promotion/reactor.ts'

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
  expect(reactorOf([ROOT], jjwtWith(['gson'])).unknown).toEqual([])
  expect(reactorOf([EXTENSIONS], jjwtWith(['gson'])).artifactDirectories).toEqual([
    EXTENSIONS,
    'io/jsonwebtoken/jjwt-gson',
  ])
})

test("the parent's own module does not stand in for a missing one of the same name", () => {
  expect(reactorOf([EXTENSIONS], jjwtWith(['api', 'jackson']))).toEqual({
    artifactDirectories: [EXTENSIONS],
    unknown: [{ artifactDirectory: EXTENSIONS, modules: ['api', 'jackson'] }],
  })
})
