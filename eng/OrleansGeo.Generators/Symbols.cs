namespace OrleansGeo.Generators;

/// <summary>Questions about declarations, and their names in generated code.</summary>
internal static class Symbols
{
    private static readonly SymbolDisplayFormat s_full = SymbolDisplayFormat.FullyQualifiedFormat
        .AddMiscellaneousOptions(SymbolDisplayMiscellaneousOptions.IncludeNullableReferenceTypeModifier);

    /// <summary>Returns all types in a namespace or type, also nested ones.</summary>
    public static IEnumerable<INamedTypeSymbol> TypesIn(INamespaceOrTypeSymbol container) =>
        container.GetMembers().OfType<INamespaceOrTypeSymbol>()
            .SelectMany(static member => member is INamedTypeSymbol type ? TypesIn(type).Prepend(type) : TypesIn(member));

    /// <summary>Returns the attribute with a name, without its suffix; null if the symbol does not have it.</summary>
    public static AttributeData? Attribute(this ISymbol symbol, string name) =>
        symbol.GetAttributes().FirstOrDefault(attribute => attribute.AttributeClass?.Name == $"{name}Attribute");

    /// <summary>Returns the values of an attribute whose only parameter is an array.</summary>
    public static List<object> Values(this AttributeData attribute) =>
        [.. attribute.ConstructorArguments[0].Values.Select(static value => value.Value!)];

    /// <summary>Returns the version in <c>[Since]</c>; 0 for a field of all versions.</summary>
    public static int Since(this ISymbol field) => (byte?)field.Attribute("Since")?.ConstructorArguments[0].Value ?? 0;

    /// <summary>Returns the version in <c>[StoredSince]</c>, or else that in <c>[Since]</c>.</summary>
    public static int StoredSince(this ISymbol field) =>
        (byte?)field.Attribute("StoredSince")?.ConstructorArguments[0].Value ?? field.Since();

    /// <summary>Returns true if a value of a type can contain a field with <c>[Since]</c>.</summary>
    public static bool HasVersionedFields(this ITypeSymbol type, HashSet<ISymbol> seen) => seen.Add(type) && type is INamedTypeSymbol named
        && (named.TypeArguments.Any(argument => argument.HasVersionedFields(seen))
            || (named.IsRecord && named.GetMembers().Any(member => member.Since() > 0
                || ((member as IPropertySymbol)?.Type ?? member as ITypeSymbol)?.HasVersionedFields(seen) == true)));

    /// <summary>Returns true if a type has a method that takes a value of another type as its last parameter.</summary>
    public static bool HasMethodFor(this ITypeSymbol type, string name, ITypeSymbol value) =>
        type.GetMembers(name).OfType<IMethodSymbol>().Any(method => value.Is(method.Parameters.LastOrDefault()?.Type));

    /// <summary>Returns the parameters of the longest public constructor of a type.</summary>
    public static ImmutableArray<IParameterSymbol> PositionalParameters(this INamedTypeSymbol type) =>
        type.InstanceConstructors.Where(static one => one.DeclaredAccessibility == Accessibility.Public)
            .OrderByDescending(static one => one.Parameters.Length).First().Parameters;

    public static bool Is(this ISymbol symbol, ISymbol? other) => SymbolEqualityComparer.Default.Equals(symbol, other);

    public static string FullName(this ITypeSymbol type) => type.ToDisplayString(s_full);

    /// <summary>The name of a type in names of methods: that of a nested type begins with the name of the outer one.</summary>
    public static string FlatName(this ITypeSymbol type) => type.ContainingType?.FlatName() + type.Name;

    /// <summary>The name of a type in messages, such as "read bound".</summary>
    public static string Words(this ITypeSymbol type) =>
        string.Concat(type.Name.Select(static c => char.IsUpper(c) ? $" {char.ToLowerInvariant(c)}" : $"{c}")).Trim();
}
