namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>The options that define a collation of ICU.</summary>
/// <param name="Version">The version that was asked for, or null.</param>
internal sealed record CollationOptions(string Locale, bool IsDeterministic, string? Version, int Offset);

internal abstract record CollationStatement(string Command) : DefinitionStatement(Command);

/// <summary>CREATE COLLATION, which has either options or the name of a collation to copy.</summary>
internal sealed record CreateCollationStatement(TableSyntax Name, bool IfNotExists, CollationOptions? Options, TableSyntax? Source)
    : CollationStatement("CREATE COLLATION");

internal sealed record DropCollationStatement(ImmutableArray<TableSyntax> Names, bool IfExists, bool Cascades)
    : CollationStatement("DROP COLLATION");
