namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>A statement about enums or domains.</summary>
internal abstract record TypeStatement(string Command) : DefinitionStatement(Command);

internal sealed record CreateEnumStatement(TableSyntax Name, ImmutableArray<string> Labels) : TypeStatement("CREATE TYPE");

/// <summary>CREATE DOMAIN.</summary>
/// <param name="Value">Its type, its default and NOT NULL, which are written as for a column.</param>
internal sealed record CreateDomainStatement(TableSyntax Name, ColumnDefinition Value, ImmutableArray<CheckSyntax> Checks)
    : TypeStatement("CREATE DOMAIN");

internal sealed record DropTypeStatement(ImmutableArray<TableSyntax> Names, bool NeedsDomain, bool IfExists, bool Cascades)
    : TypeStatement(NeedsDomain ? "DROP DOMAIN" : "DROP TYPE");

/// <summary>ALTER TYPE, ALTER DOMAIN, or a COMMENT on one of them.</summary>
internal sealed record AlterTypeStatement(string Command, TableSyntax Name, bool NeedsDomain, TypeAction Action) : TypeStatement(Command);

/// <summary>A change of an enum or domain. Closed.</summary>
internal abstract record TypeAction
{
    public sealed record Rename(Identifier Name) : TypeAction;

    public sealed record SetSchema(Identifier Schema) : TypeAction;

    public sealed record SetComment(string? Text) : TypeAction;

    /// <summary>ADD VALUE. Without a neighbor, the label becomes the last.</summary>
    public sealed record AddLabel(string Label, bool IfNotExists, string? Neighbor, bool IsBefore) : TypeAction;

    public sealed record RenameLabel(string Label, string Next) : TypeAction;

    public sealed record SetDefault(WrittenExpression? Value) : TypeAction;

    public sealed record SetRequired(bool IsRequired) : TypeAction;

    public sealed record AddCheck(CheckSyntax Check) : TypeAction;

    public sealed record DropCheck(Identifier Name, bool IfExists) : TypeAction;

    public sealed record RenameCheck(Identifier Name, Identifier Next) : TypeAction;

    public sealed record ValidateCheck(Identifier Name) : TypeAction;

    public sealed record SetCheckComment(Identifier Name, string? Text) : TypeAction;
}
