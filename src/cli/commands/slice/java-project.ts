import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'
import { err, ok, type Result } from '../../../base/result.ts'
import { decodeUserText } from '../../../base/user-text.ts'
import { type Failure, fileFailure, refused } from '../../../client/failure.ts'
import { parsePom } from '../../../maven/index.ts'
import { type Project, SLICE_NAME } from './project.ts'

export type JavaProject = Project & { readonly tool: 'Maven' | 'Gradle' }

/** The projects whose build gives their jar a `Slice-Class`: the folder, or those right below. */
export function findJavaSlices(folder: string): Result<readonly JavaProject[], Failure> {
  if (!existsSync(folder)) return ok([])
  try {
    const below = readdirSync(folder).filter((name) => !name.startsWith('.'))
    const found = below.map((name) => join(folder, name)).filter(hasJavaSlice)
    const projects: JavaProject[] = []
    for (const path of found.length === 0 && hasJavaSlice(folder) ? [folder] : found.sort()) {
      const project = projectIn(path)
      if (!project.ok) return project
      projects.push(project.value)
    }
    return ok(projects)
  } catch (error) {
    return err(fileFailure(folder, error))
  }
}

function hasJavaSlice(folder: string): boolean {
  return isMavenSlice(folder) || textIn(folder, GRADLE_BUILDS).includes('Slice-Class')
}

function isMavenSlice(folder: string): boolean {
  return textIn(folder, ['pom.xml']).includes('<Slice-Class>')
}

const GRADLE_BUILDS = ['build.gradle.kts', 'build.gradle']

/** Those of the files that exist, one after the other. */
function textIn(folder: string, names: readonly string[]): string {
  const files = names.map((name) => join(folder, name)).filter(existsSync)
  return files.map((file) => decodeUserText(readFileSync(file))).join('\n')
}

function projectIn(folder: string): Result<JavaProject, Failure> {
  const project = isMavenSlice(folder) ? mavenProjectIn(folder) : ok(gradleProjectIn(folder))
  if (!project.ok || SLICE_NAME.test(project.value.artifactId)) return project
  const shown = relative('', folder) || 'the project'
  const rule = 'Use at most 40 lowercase letters, digits and -.'
  const { artifactId } = project.value
  return err(
    refused(`${shown} has the artifactId "${artifactId}", which is not a valid slice name`, rule),
  )
}

function mavenProjectIn(folder: string): Result<JavaProject, Failure> {
  const file = join(folder, 'pom.xml')
  const pom = parsePom(readFileSync(file))
  if (!pom.ok) return err(refused(`${relative('', file)} is not a POM: ${pom.error.detail}`))
  const { groupId = '', artifactId = '' } = pom.value
  return ok({ folder, groupId, artifactId, tool: 'Maven' })
}

/** Reads the usual assignments, since Gradle takes seconds to start. A module inherits its group. */
function gradleProjectIn(folder: string): JavaProject {
  const settings = textIn(folder, ['settings.gradle.kts', 'settings.gradle'])
  const [, artifactId = basename(folder)] =
    /rootProject\.name\s*=\s*["'](.+?)["']/.exec(settings) ?? []
  const builds = [folder, dirname(folder)].map((it) =>
    textIn(it, [...GRADLE_BUILDS, 'gradle.properties']),
  )
  const [, groupId = ''] =
    /^\s*group\s*[= ]\s*["']?([\w.-]+)["']?\s*$/m.exec(builds.join('\n')) ?? []
  return { folder, groupId, artifactId, tool: 'Gradle' }
}
