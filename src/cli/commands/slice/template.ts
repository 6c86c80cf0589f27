import { shellWord } from '../../../base/shell-word.ts'

/**
 * Returns the files of a new project, keyed by path. `program` is the path of the vendored Aether
 * package.
 */
export function projectFiles(name: string, program: string): Readonly<Record<string, string>> {
  // The method is named after the slice, in camel case. An identifier must not start with a digit.
  const method = name
    .replace(/^(?=\d)/, 'run-')
    .replace(/-+(.)/g, (_, letter: string) => letter.toUpperCase())
  const manifest = {
    name,
    version: '1.0.0',
    private: true,
    type: 'module',
    main: 'src/slice.ts',
    scripts: {
      test: 'aether slice test --',
      dev: 'aether slice dev',
      build: 'aether slice build',
      aether: 'aether',
    },
    aether: { group: 'org.example' },
    dependencies: { aether: `file:${program}`, zod: '^4.0.0' },
    devDependencies: { '@types/node': '^26.0.0', typescript: '^7.0.0' },
    // These packages ship prebuilt binaries, so their install scripts are not needed.
    allowScripts: { 'classic-level': false, esbuild: false, 'msgpackr-extract': false },
  }
  return {
    'package.json': `${JSON.stringify(manifest, null, 2)}\n`,
    'tsconfig.json': TSCONFIG,
    'blueprint.toml': blueprint(name, `${manifest.aether.group}:${name}:${manifest.version}`),
    '.gitignore': 'node_modules/\n.aether/\n*.jar\n',
    'README.md': readme(name, method, program),
    'src/slice.ts': slice(name, method),
    'src/slice.test.ts': sliceTest(name, method),
  }
}

/** A compiler configuration that allows only the syntax that Node can run by stripping types. */
const TSCONFIG = `{
  "compilerOptions": {
    "target": "es2025",
    "module": "nodenext",
    "types": ["node"],
    "strict": true,
    "noEmit": true,
    "skipLibCheck": true,
    "allowImportingTsExtensions": true,
    "erasableSyntaxOnly": true,
    "verbatimModuleSyntax": true
  },
  "include": ["src"]
}
`

function blueprint(name: string, artifact: string): string {
  return `[blueprint]
name = "${name}"
requires = ["http-routing"]

[slices."${artifact}"]
instances = 1

# The slice registers its own routes. A plain fetch handler needs one here:
# [routing]
# "/${name}/*" = "${name}"
`
}

function slice(name: string, method: string): string {
  return `import { randomUUID } from 'node:crypto'
import { type DurableMap, defineMethod, defineSlice, route } from 'aether/slice'
import * as z from 'zod'

const Input = z.object({ item: z.string().min(1) })
type Input = z.infer<typeof Input>

let entries: DurableMap<Input>

export const slice = defineSlice({
  /** For other slices. */
  methods: { ${method}: defineMethod(Input, keep) },
  async start(context) {
    entries = context.map('entries')
    await context.http.register(
      route.post('/api/${name}', { body: Input }, ({ body }) => keep(body)),
    )
  },
})

async function keep({ item }: Input) {
  const id = randomUUID()
  await entries.set(id, { item })
  return { id, item }
}
`
}

function sliceTest(name: string, method: string): string {
  const propertyKey = /^[a-z][a-z0-9]*$/.test(name) ? name : `'${name}'`
  return `import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startSlices } from 'aether/slice/test'
import { slice } from './slice.ts'

test('keeps what it is given', async () => {
  const started = await startSlices({ ${propertyKey}: slice })
  const { id } = await started.service('${name}').${method}({ item: 'book' })
  const entry = await started.map('entries').get(id)
  assert.deepEqual(entry?.value, { item: 'book' })
  await started.stop()
})
`
}

function readme(name: string, method: string, program: string): string {
  return `# ${name}

A slice for Aether.

\`\`\`sh
npm install && npm test     # needs Node 26
npm run dev                 # runs it on this machine, and restarts it after each change
curl --json '{"item":"book"}' http://127.0.0.1:8000/api/${shellWord(name)}
npm run aether call ${shellWord(name)} ${shellWord(method)} '{"item":"book"}'
npm run build               # builds ${name}-1.0.0.jar
npm run aether deploy ${shellWord(name)}-1.0.0.jar
npm run aether blueprint apply blueprint.toml
\`\`\`

\`${program}\` is the Aether package that npm installs: keep it under version control, and update it with \`aether slice update\`. The npm registry has an unrelated package with the same name.
`
}
