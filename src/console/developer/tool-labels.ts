import type { BuildTool } from '../../base/build-settings/snippet.ts'

/** Tab labels of the build tools. All pages share them, because the selected label is stored. */
export const TOOL_LABELS: Readonly<Record<BuildTool, string>> = {
  maven: 'Maven',
  gradle: 'Gradle (Groovy)',
  'gradle-kotlin': 'Gradle (Kotlin)',
  sbt: 'sbt',
}
