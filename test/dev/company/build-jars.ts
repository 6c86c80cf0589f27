/** Compiles the sample's jars with JDK 17. They are committed, so `npm run dev` needs no JDK. */
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { packJar } from '../../../src/cli/commands/slice/jar.ts'
import { compile } from '../../maven/compare/fixture.ts'
import { prebuiltJarOf, SOURCES } from './libraries.ts'

for (const [coordinates, { files, uses }] of Object.entries(SOURCES)) {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'aether-sample-'))
  const classes = await compile(directory.path, files, uses.map(prebuiltJarOf).join(delimiter))
  const [groupId, artifactId, version] = coordinates.split(':')
  const entries = classes.map(([name, contents]) => ({ name, contents }))
  entries.push({
    name: `META-INF/maven/${groupId}/${artifactId}/pom.properties`,
    contents: Buffer.from(`groupId=${groupId}\nartifactId=${artifactId}\nversion=${version}\n`),
  })
  writeFileSync(prebuiltJarOf(coordinates), await packJar(entries))
}
