namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>A statement about views.</summary>
internal abstract record ViewStatement(string Command) : DefinitionStatement(Command);

/// <summary>The conditions that the rows written through a view must meet: none, its own, or also those of the views below it.</summary>
internal enum CheckOption
{
    None,
    Local,
    Cascaded,
}

/// <summary>CREATE VIEW.</summary>
/// <param name="Query">The text of its query. That of a recursive view has become a WITH clause.</param>
/// <param name="QueryOffset">Converts an offset in that text to one in the text of the statement, by an addition.</param>
internal sealed record CreateViewStatement(
    TableSyntax Name, bool Replaces, ImmutableArray<Identifier> Columns, string Query, int QueryOffset, CheckOption CheckOption)
    : ViewStatement("CREATE VIEW");

/// <summary>ALTER VIEW, whose actions are among those of ALTER TABLE.</summary>
internal sealed record AlterViewStatement(AlterTableStatement Alter) : ViewStatement("ALTER VIEW");

internal sealed record DropViewStatement(ImmutableArray<TableSyntax> Names, bool IfExists, bool Cascades) : ViewStatement("DROP VIEW");
