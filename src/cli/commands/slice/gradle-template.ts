import { JAVA_LIBRARY } from '../../../base/java-library.ts'
import { CURRENT_JAVA } from '../../../base/java-version.ts'

export type GradleTemplate = {
  readonly group: string
  readonly name: string
  readonly version: string
  readonly sliceClass: string
  readonly libraryVersion: string
  readonly serverUrl: string
}

/** Returns the build files of a new Gradle project, keyed by path. */
export function gradleFiles(template: GradleTemplate): Readonly<Record<string, string>> {
  return {
    'settings.gradle.kts': `rootProject.name = "${template.name}"\n`,
    'gradle.properties': `aetherUrl=${template.serverUrl}\n`,
    'build.gradle.kts': buildScript(template),
  }
}

/**
 * Returns `build.gradle.kts`. A task writes the class path into the jar. A Gradle lock file is not
 * used for that, because it needs `--write-locks` after each change and is written only after the
 * jar is packed.
 */
function buildScript({ group, version, sliceClass, libraryVersion }: GradleTemplate): string {
  const { groupId, artifactId } = JAVA_LIBRARY
  return `plugins {
    java
    \`maven-publish\`
}

group = "${group}"
version = "${version}"

fun RepositoryHandler.aether(repository: String) = maven {
    name = "aether"
    url = uri("\${providers.gradleProperty("aetherUrl").get()}/repository/$repository")
    isAllowInsecureProtocol = true
    // aetherUsername and aetherPassword belong in ~/.gradle/gradle.properties.
    if (providers.gradleProperty("aetherPassword").isPresent) credentials(PasswordCredentials::class)
}

repositories {
    // The first build works without a running node: the library is installed locally, and JUnit comes from Maven Central.
    mavenLocal { content { includeGroup("${groupId}") } }
    val junit = "org[.](junit.*|opentest4j|apiguardian|jspecify)"
    mavenCentral { content { includeGroupByRegex(junit) } }
    // Everything else comes only from the server. For public libraries: aether repo add central
    aether("public").content { excludeGroupByRegex(junit) }
}

dependencies {
    implementation("${groupId}:${artifactId}:${libraryVersion}")
    testImplementation("org.junit.jupiter:junit-jupiter:6.1.3")
    testRuntimeOnly("org.junit.platform:junit-platform-launcher")
}

tasks.withType<JavaCompile> {
    options.release = ${CURRENT_JAVA}
    options.encoding = "UTF-8"
}

tasks.test { useJUnitPlatform() }

// Lists the dependencies that Gradle resolved, so that Aether runs the slice with the same jars.
val listClassPath = tasks.register("listClassPath") {
    val jars = configurations.runtimeClasspath.map { configuration ->
        configuration.resolvedConfiguration.resolvedArtifacts.map {
            val id = it.moduleVersion.id
            listOfNotNull(id.group, id.name, it.extension, it.classifier, id.version).joinToString(":")
        }
    }
    val list = layout.buildDirectory.file("classpath.txt")
    inputs.property("jars", jars)
    outputs.file(list)
    doLast { list.get().asFile.writeText(jars.get().joinToString("\\n")) }
}

tasks.jar {
    manifest.attributes("Slice-Class" to "${sliceClass}")
    from(listClassPath) { into("META-INF/aether") }
}

publishing {
    publications.create<MavenPublication>("slice") { from(components["java"]) }
    repositories.aether(if (version.toString().endsWith("-SNAPSHOT")) "snapshots" else "releases")
}
`
}
