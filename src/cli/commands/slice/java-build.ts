import { execFile } from 'node:child_process'
import { existsSync, globSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { delimiter, join, sep } from 'node:path'
import { JAVA_LIBRARY } from '../../../base/java-library.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { readFromJar } from '../../../build-tools/jar.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import type { Session } from '../../session/session.ts'
import type { JavaProject } from './java-project.ts'

/** The files of a slice's jar, and of its runtime dependencies in their order. */
export type BuiltJar = { readonly jar: string; readonly classPath: readonly string[] }

export type JavaBuildOptions = {
  readonly project: JavaProject
  readonly session: Session
  /** The directory for temporary files. */
  readonly directory: string
  /** Ends a build that is under way. */
  readonly signal: AbortSignal
}

/** Has Maven or Gradle build the jar of a slice, without its tests. */
export class JavaBuild {
  readonly #options: JavaBuildOptions
  /** The file into which the tool writes the class path. */
  readonly #list: string
  /** The POM for which Maven has written it. */
  #resolvedPom = ''

  constructor(options: JavaBuildOptions) {
    this.#options = options
    this.#list = join(options.directory, `${options.project.artifactId}.classpath`)
  }

  run(): Promise<Result<BuiltJar, Failure>> {
    return this.#options.project.tool === 'Maven' ? this.#maven() : this.#gradle()
  }

  async #maven(): Promise<Result<BuiltJar, Failure>> {
    const { project, session } = this.#options
    const pom = readFileSync(join(project.folder, 'pom.xml'), 'latin1')
    const resolving = ['dependency:build-classpath', '-DincludeScope=runtime']
    const more = pom === this.#resolvedPom ? [] : [...resolving, `-Dmdep.outputFile=${this.#list}`]
    const flags = ['-B', '-q', `-Daether.url=${session.server.url}`, '-Dmaven.test.skip=true']
    const ran = await this.#execute('mvn', [...flags, 'package', ...more])
    if (!ran.ok) return ran
    this.#resolvedPom = pom
    const jar = await sliceJarIn(join(project.folder, 'target'))
    if (jar !== undefined) return ok({ jar, classPath: this.#listed() })
    const { artifactId } = project
    return err(refused(`Maven produced no jar with a Slice-Class for ${artifactId} in target`))
  }

  async #gradle(): Promise<Result<BuiltJar, Failure>> {
    const { directory, project, session } = this.#options
    const script = join(directory, `${project.artifactId}.init.gradle`)
    writeFileSync(script, INIT_SCRIPT)
    const properties = [`-PaetherUrl=${session.server.url}`, `-PaetherDevList=${this.#list}`]
    const ran = await this.#execute('gradle', ['-q', '-I', script, ...properties, 'aetherDev'])
    if (!ran.ok) return ran
    const [jar = '', ...classPath] = this.#listed()
    return ok({ jar, classPath })
  }

  #listed(): readonly string[] {
    return readFileSync(this.#list, 'utf8').trim().split(delimiter).filter(Boolean)
  }

  /** Prefers the wrapper of the project, or of the build that it is a module of. */
  #execute(command: string, args: readonly string[]): Promise<Result<void, Failure>> {
    const { project, session, signal } = this.#options
    const { folder, artifactId, tool } = project
    const { env } = session.environment
    const wrapper = ['.', '..'].map((it) => join(folder, it, `${command}w`)).find(existsSync)
    const options = {
      cwd: folder,
      // A JVM that lives for seconds is faster without the optimising compiler.
      env: { ...env, MAVEN_OPTS: `-XX:TieredStopAtLevel=1 ${env['MAVEN_OPTS'] ?? ''}` },
      signal,
    }
    return new Promise((resolve) => {
      execFile(wrapper ?? command, args, options, (error, stdout, stderr) => {
        if (error === null) resolve(ok(undefined))
        else if (error.code === 'ENOENT') {
          const next = `Install ${tool} and JDK ${JAVA_LIBRARY.javaLeast} or newer, or add the ${tool} wrapper to the project.`
          resolve(
            err(
              refused(
                `${command} is not on the PATH, but is required to build ${artifactId}`,
                next,
              ),
            ),
          )
        } else {
          const lines = errorsIn(`${stdout}${stderr}`, folder)
          resolve(err({ ...refused(`${artifactId} cannot be built:`), lines }))
        }
      })
    })
  }
}

/** Adds a task that builds the jar, and lists it with its class path. Modules below add nothing. */
const INIT_SCRIPT = `allprojects { project ->
  if (project.projectDir != project.gradle.startParameter.currentDir) return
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

/** The newest one, since those of earlier versions stay there. */
async function sliceJarIn(target: string): Promise<string | undefined> {
  const jars = globSync('*.jar', { cwd: target }).map((name) => join(target, name))
  for (const jar of jars.sort((a, b) => statSync(b).mtimeMs - statSync(a).mtimeMs)) {
    const manifest = await readFromJar(jar, /^META-INF\/MANIFEST\.MF$/)
    if (/^Slice-Class: /im.test(new TextDecoder().decode(manifest))) return jar
  }
  return undefined
}

/** Where Maven and Gradle begin to repeat their errors, or to give advice about their flags. */
const END_OF_ERRORS =
  /\[ERROR\] +(?:-> \[Help 1\]|Failed .*Compilation failure)|^\* Try:|(?<=^\d+ errors?\s+)FAILURE:/m

function errorsIn(output: string, folder: string): readonly string[] {
  const [report = ''] = output.split(END_OF_ERRORS)
  return (report.trim() === '' ? output : report)
    .replace(/\p{Cc}\[\d*m/gu, '')
    .split('\n')
    .map((line) => plain(line.replace(/^\[ERROR\] ?/, '').replaceAll(folder + sep, '')))
    .filter((line) => line.trim() !== '' && !line.startsWith('COMPILATION ERROR'))
}
