import { join } from 'node:path'
import { SHORT_LIVED } from '../../support/fixture/jvm.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

/**
 * Returns `MAVEN_OPTS` for many builds with one downloaded Maven, which the cache of `test:fetch`
 * does not fit. The first build saves its classes for the others.
 */
export function newClassCache(): string {
  const archive = `-XX:SharedArchiveFile=${join(temporaryDirectory(), 'classes.jsa')}`
  return [...SHORT_LIVED, '-XX:+AutoCreateSharedArchive', archive, '-Xlog:disable'].join(' ')
}
