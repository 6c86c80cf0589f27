import { afterAll, beforeAll, beforeEach } from 'vitest'
import { Site } from './site.ts'

/**
 * Three nodes for all tests of a file. Each test finds them running and in contact, whatever the
 * one before it has killed or cut. They start with the first hook, and end with the file.
 */
export function sharedSite(): Site {
  const site = new Site()
  beforeAll(() => site.start())
  beforeEach(() => site.restore())
  afterAll(() => site.close())
  return site
}
