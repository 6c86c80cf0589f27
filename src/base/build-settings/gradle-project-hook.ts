/**
 * Groovy code that defines `eachProject(action)` for init scripts. Isolated projects forbid
 * `allprojects`, but before Gradle 8.10 its replacement runs too late if the root project resolves
 * for another.
 *
 * The replacement gives each project a copy of the action and its variables, as they are after the
 * settings. So the action must not use the script's own members, such as `gradle` or `logger`.
 */
export const EACH_PROJECT = `def eachProject = { action ->
  def versions = org.gradle.util.GradleVersion
  if (versions.current() < versions.version('8.10')) gradle.allprojects(action)
  else gradle.lifecycle.beforeProject(action)
}`

/**
 * Groovy statement that keeps the tasks of `project` from the build cache, whatever the command
 * line or a plugin enables.
 */
export const NO_BUILD_CACHE = `project.tasks."\${project.tasks.respondsTo('configureEach') ? 'configureEach' : 'all'}" { task ->
    task.outputs.doNotCacheIf('Aether needs the task to run', Specs.satisfyAll())
  }`
