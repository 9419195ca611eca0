using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>Plans COMMENT ON.</summary>
internal sealed class CommentPlanner(DefinitionCatalog catalog, CommentStatement statement)
{
    public Subcommand Plan() => statement.Subject switch
    {
        CommentSubject.Schema => OfSchema(statement.Name.Name),
        CommentSubject.Index => OfIndex(statement.Name),
        CommentSubject.Sequence => OfSequence(statement.Name),
        _ => OfPart(new(catalog, catalog.FindTable(statement.Name) ?? throw catalog.Missing(statement.Name), new())),
    };

    private Subcommand.OnSchema OfSchema(Identifier name)
    {
        var others = catalog.Database.SchemaComments.Remove(name.Text).Values.Sum(static text => text.Length);
        catalog.RequireSchema(name);
        if (others + statement.Comment?.Length > TableComments.CharsMax)
        {
            throw new SqlException(
                SqlStates.LimitExceeded, $"the comments of all schemas can have {TableComments.CharsMax} characters", statement.Offset);
        }

        return new(catalog.Database.Name, new(name.Text, Existed: true, Exists: true) { Comment = statement.Comment, KeepsTables = true });
    }

    private Subcommand.Comment OfSequence(TableSyntax name) => catalog.FindSerial(name) is var (table, column)
        ? SubcommandOf(table, CommentTarget.Sequence, column.Name)
        : SubcommandOf((catalog.FindSequence(name) ?? throw catalog.Missing(name)).Spec, CommentTarget.Table);

    private Subcommand.Comment OfIndex(TableSyntax name)
    {
        var table = catalog.FindOwner(new(name.Schema, Table: null, name.Name)) ?? throw catalog.Missing(name);
        return table.Indexes.Any(index => index.Name == name.Name.Text) ? SubcommandOf(table, CommentTarget.Index, name.Name.Text)
            : SubcommandOf(table, CommentTarget.KeyIndex);
    }

    private Subcommand.Comment OfPart(TableDraft table) => statement.Part switch
    {
        null => SubcommandOf(table.Spec, CommentTarget.Table),
        { } column when statement.Subject == CommentSubject.Column =>
            SubcommandOf(table.Spec, CommentTarget.Column, table.ColumnOf(column).Name),
        { } key when key.Text == PrimaryKeys.NameOfStored(table.Spec) => SubcommandOf(table.Spec, CommentTarget.Key),
        { } name when table.HasConstraint(name.Text) => SubcommandOf(table.Spec, CommentTarget.Constraint, name.Text),
        { } name => throw new SqlException(
            SqlStates.UndefinedObject, $"constraint \"{name.Text}\" for table \"{table.LocalName}\" does not exist", name.Offset),
    };

    private Subcommand.Comment SubcommandOf(TableSpec table, CommentTarget target, string name = "") =>
        new(new(new(catalog.Database.Name, table.Name), new(target, name, statement.Comment)));
}
