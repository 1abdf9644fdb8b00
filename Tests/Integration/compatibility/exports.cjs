// Prints what a declaration file exports, as a JSON list of subjects and facts.
const ts = require('typescript')

const file = process.argv[2]
const program = ts.createProgram([file], { strict: true, target: ts.ScriptTarget.ES2022, types: [] })
const checker = program.getTypeChecker()
const offers = []
// The client's own parts, which the manual does not offer.
const internal = ['sender', 'bell', 'idle', 'prototype']

const isOurs = symbol => symbol?.declarations?.some(each => !each.getSourceFile().hasNoDefaultLib)
const isPrivate = symbol => ts.getCombinedModifierFlags(symbol.declarations[0]) & ts.ModifierFlags.Private
const typeOf = symbol => checker.getTypeOfSymbolAtLocation(symbol, symbol.declarations[0])

function describe(subject, place, type, outer = []) {
  if (outer.includes(type)) return
  const below = (suffix, inner) => describe(subject, place + suffix, inner, [...outer, type])
  if (type.isUnionOrIntersection()) return type.types.forEach(each => below('', each))
  if (type.isTypeParameter()) return offers.push([subject, `${place}:generic`])
  if (!isOurs(type.symbol)) {
    offers.push([subject, `${place}:${type.aliasSymbol?.name ?? type.symbol?.name ?? checker.typeToString(type)}`])
    return type.typeArguments?.slice(0, 1).forEach(each => below('<>', each))
  }
  for (const signature of [...type.getCallSignatures(), ...type.getConstructSignatures()]) {
    offers.push([subject, `${place}/needs(${signature.minArgumentCount})`])
    signature.parameters.forEach((each, index) => below(`$${index + 1}`, typeOf(each)))
    below('()', signature.getReturnType())
  }
  for (const member of type.getProperties()) {
    if (internal.includes(member.name) || !isOurs(member) || isPrivate(member)) continue
    // Each member of an exported class gets its own line.
    if (place === '()' && !subject.includes('.')) describe(`${subject}.${member.name}`, '', typeOf(member), [type])
    else below(`.${member.name}`, typeOf(member))
  }
}

for (const exported of checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(file)))) {
  const symbol = exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported
  describe(exported.name, '', symbol.flags & ts.SymbolFlags.Value ? typeOf(symbol) : checker.getDeclaredTypeOfSymbol(symbol))
}
console.log(JSON.stringify(offers))
