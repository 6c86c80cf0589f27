/** Renders coordinates or a path, which may wrap after their punctuation. */
export function DottedName({ name }: { readonly name: string }) {
  return <>{name.split(/(?<=[:/$])|(?<=[._])(?=\D)/).flatMap((part) => [part, <wbr />])}</>
}
