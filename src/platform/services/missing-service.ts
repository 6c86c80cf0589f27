import { nearest } from '../../base/nearest.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { PlatformRefusal } from '../refusal.ts'

type Available = readonly { readonly name: string; readonly version: string }[]

/** Returns the error for a required service that is not installed. `installable` are bundled. */
export function missingService(
  name: string,
  available: Available,
  installable: readonly string[],
): PlatformRefusal {
  const list = available.map((service) => `  - ${service.name} (v${service.version})`).join('\n')
  return {
    kind: 'not-found',
    detail: `Blueprint deployment failed:

Required infrastructure service '${name}' not found.

Available services in infrastructure repository:
${list}

${remedyFor(name, available, installable)}`,
  }
}

function remedyFor(name: string, available: Available, installable: readonly string[]): string {
  if (installable.includes(name)) return installAdvice(name)
  const meant = nearest(name, [...available.map((it) => it.name), ...installable])
  if (meant !== undefined) {
    const correction = `Did you mean '${meant}'? Correct the name in "requires".`
    return installable.includes(meant) ? `${correction}\n${installAdvice(meant)}` : correction
  }
  const bundled = installable.length > 0 ? `Aether also comes with ${installable.join(', ')}. ` : ''
  return `${bundled}To add a service of your own, specify its jar:\n  aether infra install ${shellWord(`${name}.jar`)}`
}

function installAdvice(name: string): string {
  return `To add ${name} service:\n  aether infra install ${shellWord(name)}`
}
