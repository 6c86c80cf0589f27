import { type Mutant, mutant } from './mutant.ts'

/** Ways in which `stage run` bypasses its stage. Real builds have to notice. */
export const STAGE_MUTANTS: readonly Mutant[] = [
  mutant(
    'stage run: bypass the stage with marked uploads',
    'src/maven/http/stage.http.ts',
    "method === 'PUT' ? parseStageMarker(request)",
    "method === 'POST' ? parseStageMarker(request)",
  ),
  mutant(
    'stage run: bypass the stage when mavenrc sets MAVEN_OPTS',
    'src/build-tools/maven-launcher.ts',
    "['MAVEN_OPTS', 'MAVEN_DEBUG_OPTS', 'MAVEN_ARGS']",
    "['MAVEN_OPTS']",
  ),
]

/** Errors in the printed settings of the build cache, which real builds have to notice. */
export const BUILD_CACHE_MUTANTS: readonly Mutant[] = [
  mutant(
    'build cache: skip the deploy of a restored module',
    'src/base/build-settings/build-cache.ts',
    "  'maven-deploy-plugin',\n",
    '',
  ),
]
