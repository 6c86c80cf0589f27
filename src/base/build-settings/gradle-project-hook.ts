/**
 * Groovy code that defines `eachProject(action)` for init scripts. Isolated projects forbid
 * `allprojects`, and its replacement needs Gradle 8.8.
 *
 * That replacement gives each project a copy of the action and its variables, as they are after the
 * settings. The action must therefore not use the script's own members, such as `gradle` or `logger`.
 */
export const EACH_PROJECT = `def eachProject = { action ->
  if (gradle.respondsTo('getLifecycle')) gradle.lifecycle.beforeProject(action)
  else gradle.allprojects(action)
}`

/**
 * Groovy statement that keeps the tasks of `project` from the build cache, whatever the command
 * line or a plugin enables.
 */
export const NO_BUILD_CACHE = `project.tasks."\${project.tasks.respondsTo('configureEach') ? 'configureEach' : 'all'}" { task ->
    task.outputs.doNotCacheIf('Aether needs the task to run', Specs.satisfyAll())
  }`
