import { existsSync, globSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { delimiter, join, sep } from 'node:path'
import { EACH_PROJECT } from '../../../base/build-settings/gradle-project-hook.ts'
import { CURRENT_JAVA } from '../../../base/java-version.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { readFromJar } from '../../../build-tools/jar.ts'
import { captureProgram, PROGRAM_NOT_FOUND } from '../../../build-tools/start-program.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import type { Session } from '../../session/session.ts'
import type { JavaProject } from './java-project.ts'

/** Paths of a slice's jar and of its runtime dependencies, in class path order. */
export type BuiltJar = { readonly jar: string; readonly classPath: readonly string[] }

export type JavaBuildOptions = {
  readonly project: JavaProject
  readonly session: Session
  /** The directory for temporary files. */
  readonly directory: string
  /** Aborts a build in progress. */
  readonly signal: AbortSignal
}

/** Builds a slice's jar with Maven or Gradle, skipping its tests. */
export class JavaBuild {
  readonly #options: JavaBuildOptions
  /** The file to which the build tool writes the class path. */
  readonly #classPathFile: string
  /** The POM text for which Maven last resolved the class path. */
  #resolvedPom = ''

  constructor(options: JavaBuildOptions) {
    this.#options = options
    this.#classPathFile = join(options.directory, `${options.project.artifactId}.classpath`)
  }

  run(): Promise<Result<BuiltJar, Failure>> {
    return this.#options.project.tool === 'Maven' ? this.#runMaven() : this.#runGradle()
  }

  async #runMaven(): Promise<Result<BuiltJar, Failure>> {
    const { project, session } = this.#options
    const pom = readFileSync(join(project.folder, 'pom.xml'), 'latin1')
    const isResolved = pom === this.#resolvedPom
    const resolveArgs = isResolved
      ? []
      : [
          'dependency:build-classpath',
          '-DincludeScope=runtime',
          `-Dmdep.outputFile=${this.#classPathFile}`,
        ]
    const flags = ['-B', '-q', `-Daether.url=${session.server.url}`, '-Dmaven.test.skip=true']
    const result = await this.#execute('mvn', [...flags, 'package', ...resolveArgs])
    if (!result.ok) return result
    this.#resolvedPom = pom
    const jar = await findSliceJar(join(project.folder, 'target'))
    if (jar !== undefined) return ok({ jar, classPath: this.#readClassPath() })
    const { artifactId } = project
    return err(refused(`Maven produced no jar with a Slice-Class for ${artifactId} in target`))
  }

  async #runGradle(): Promise<Result<BuiltJar, Failure>> {
    const { directory, project, session } = this.#options
    const script = join(directory, `${project.artifactId}.init.gradle`)
    writeFileSync(script, INIT_SCRIPT)
    const properties = [
      `-PaetherUrl=${session.server.url}`,
      `-PaetherDevList=${this.#classPathFile}`,
    ]
    const result = await this.#execute('gradle', ['-q', '-I', script, ...properties, 'aetherDev'])
    if (!result.ok) return result
    const [jar = '', ...classPath] = this.#readClassPath()
    return ok({ jar, classPath })
  }

  #readClassPath(): readonly string[] {
    return readFileSync(this.#classPathFile, 'utf8').trim().split(delimiter).filter(Boolean)
  }

  /** Runs the build tool. Prefers a wrapper script in the project folder or its parent. */
  async #execute(command: string, args: readonly string[]): Promise<Result<void, Failure>> {
    const { project, session, signal } = this.#options
    const { folder, artifactId, tool } = project
    const { env } = session.environment
    const batchSuffix = tool === 'Maven' ? '.cmd' : '.bat'
    const wrapperName = `${command}w${process.platform === 'win32' ? batchSuffix : ''}`
    const wrapper = [join(folder, wrapperName), join(folder, '..', wrapperName)].find(existsSync)
    const options = {
      cwd: folder,
      // A short-lived JVM is faster without the optimising compiler.
      env: { ...env, MAVEN_OPTS: `-XX:TieredStopAtLevel=1 ${env['MAVEN_OPTS'] ?? ''}` },
      signal,
    }
    const ran = await captureProgram(wrapper ?? command, args, options)
    if (!ran.ok) {
      if (ran.error.cause !== PROGRAM_NOT_FOUND) return ran
      const message = `${command} is not on the PATH, but is required to build ${artifactId}`
      const next = `Install ${tool} and JDK ${CURRENT_JAVA} or newer, or add the ${tool} wrapper to the project.`
      return err(refused(message, next))
    }
    const { exitCode, stdout, stderr } = ran.value
    if (exitCode === 0) return ok(undefined)
    const lines = extractErrors(`${stdout}${stderr}`, folder)
    return err({ ...refused(`${artifactId} cannot be built:`), lines })
  }
}

/**
 * Gradle init script. Adds a task that builds the jar and writes its path and class path to a file.
 * The task is not added to subprojects.
 */
const INIT_SCRIPT = `def currentDir = gradle.startParameter.currentDir
${EACH_PROJECT}
eachProject { project ->
  if (project.projectDir != currentDir) return
  project.plugins.withId('java') {
    project.tasks.register('aetherDev') { task ->
      def jars = project.files(project.tasks.named('jar'), project.configurations.runtimeClasspath)
      def list = new File(project.property('aetherDevList'))
      task.dependsOn(jars)
      task.doLast { list.setText(jars.asPath, 'UTF-8') }
    }
  }
}
`

/** Returns the newest jar that has a `Slice-Class`. Jars of earlier versions remain in `target`. */
async function findSliceJar(target: string): Promise<string | undefined> {
  const jars = globSync('*.jar', { cwd: target }).map((name) => join(target, name))
  const newestFirst = jars.toSorted((a, b) => statSync(b).mtimeMs - statSync(a).mtimeMs)
  for (const jar of newestFirst) {
    const manifest = await readFromJar(jar, /^META-INF\/MANIFEST\.MF$/)
    if (/^Slice-Class: /im.test(new TextDecoder().decode(manifest))) return jar
  }
  return undefined
}

/** Pattern for the point where Maven or Gradle starts to repeat errors or to suggest flags. */
const END_OF_ERRORS =
  /\[ERROR\] +(?:-> \[Help 1\]|Failed .*Compilation failure)|^\* Try:|(?<=^\d+ errors?\s+)FAILURE:/m

const ANSI_COLOR_CODE = /\p{Cc}\[\d*m/gu

/** Extracts the error lines from a build's output, with paths relative to `folder`. */
function extractErrors(output: string, folder: string): readonly string[] {
  const [report = ''] = output.split(END_OF_ERRORS)
  return (report.trim() === '' ? output : report)
    .replace(ANSI_COLOR_CODE, '')
    .split('\n')
    .map((line) => plain(line.replace(/^\[ERROR\] ?/, '').replaceAll(folder + sep, '')))
    .filter((line) => line.trim() !== '' && !line.startsWith('COMPILATION ERROR'))
}
