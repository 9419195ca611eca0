using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>Plans the statements about schemas. The name of a table has its schema, so a new name of a schema renames its tables.</summary>
internal sealed class SchemaPlanner(DefinitionCatalog catalog, EvaluationContext context, DefinitionPlan plan)
{
    private ImmutableArray<string> Schemas => catalog.Database.Schemas;

    public void Add(SchemaStatement statement)
    {
        switch (statement)
        {
            case CreateSchemaStatement create:
                Create(create);
                break;
            case RenameSchemaStatement rename:
                Rename(rename.Schema, rename.Name);
                break;
            default:
                Drop((DropSchemaStatement)statement);
                break;
        }
    }

    private static SqlException Exists(Identifier name) =>
        new(SqlStates.DuplicateSchema, $"schema \"{name.Text}\" already exists", name.Offset);

    private static void CheckName(Identifier name)
    {
        if (name.Text.StartsWith("pg_", StringComparison.Ordinal))
        {
            throw new SqlException(SqlStates.ReservedName, $"unacceptable schema name \"{name.Text}\"", name.Offset);
        }
    }

    private bool Has(Identifier name) => Schemas.Contains(name.Text) || SearchPath.IsBuiltIn(name.Text);

    private IEnumerable<Dependency> MembersOf(Identifier schema) => catalog.Objects.DependentsOf(ObjectId.OfSchema(schema.Text));

    private IEnumerable<CollationSpec> CollationsOf(Identifier schema) =>
        catalog.Database.Collations.Where(one => one.Schema == schema.Text);

    private void Create(CreateSchemaStatement create)
    {
        // The name that the client has typed stands for $user in the search path. The context has the name of its key.
        var user = catalog.Connection?.User ?? EvaluationContext.DefaultUser;
        if (create.Owner is { } owner && owner.Text != user && owner.Text != context.User)
        {
            throw SqlException.Unsupported("a schema of another role than the caller", owner.Offset);
        }

        var name = create.Name ?? new Identifier(create.Owner?.Text ?? user, IsQuoted: true, create.Offset);
        CheckName(name);
        if (Has(name))
        {
            plan.Skip(create.IfNotExists, Exists(name));
        }
        else
        {
            DefinitionPlan.CheckLimit(Schemas.Length + 1, DatabaseSchemas.CountMax, "a database", "schemas", name.Offset);
            Change(name, exists: true);
        }
    }

    private void Rename(Identifier schema, Identifier name)
    {
        if ((catalog.CheckSchema(schema) ?? (Has(name) ? Exists(name) : null)) is { } error)
        {
            throw error;
        }

        CheckName(name);
        SqlException.UnsupportedIf(CollationsOf(schema).Any(), "a new name for a schema that has collations", schema.Offset);
        Change(name, exists: true, catalog.Database.SchemaComments.GetValueOrDefault(schema.Text));
        foreach (var table in MembersOf(schema).Select(static one => one.Record))
        {
            new AlterTablePlanner(new(new(catalog, table.Spec, context), plan))
                .Rename(QualifiedNames.Join(name.Text, QualifiedNames.LocalOf(table.Spec.Name)));
        }

        Change(schema, exists: false);
    }

    private void Drop(DropSchemaStatement drop)
    {
        var (names, tables, sequences) = (new List<Identifier>(), new List<TableSyntax>(), new List<TableDescriptor>());
        foreach (var name in drop.Names.DistinctBy(static one => one.Text))
        {
            if (!Has(name))
            {
                plan.Skip(drop.IfExists, TableResolution.NoSchema(name));
                continue;
            }

            catalog.RequireSchema(name);
            names.Add(name);
            foreach (var member in MembersOf(name))
            {
                plan.Cascade(member, $"schema {name.Text}", drop.Cascades, name.Offset);
                if (member.Dependent.Kind == ObjectKind.Sequence)
                {
                    sequences.Add(member.Record);
                }
                else if (member.Record.Spec.Kind != RecordKind.Table)
                {
                    plan.Drops.Add(new(member.Record, Cascades: true));
                }
                else
                {
                    tables.Add(new(name, name with { Text = QualifiedNames.LocalOf(member.Record.Spec.Name) }, name.Offset));
                }
            }
        }

        DropCollations(names, drop.Cascades);
        new DefinitionPlanner(catalog, context, plan).DropTables(new([.. tables], IfExists: false, Cascades: true));
        new SequencePlanner(catalog, context, plan).Drop(sequences, cascades: true);
        names.ForEach(name => Change(name, exists: false));
    }

    private void DropCollations(List<Identifier> schemas, bool cascades)
    {
        var collations = schemas.SelectMany(CollationsOf).ToList();
        if (!cascades && collations is [var first, ..])
        {
            throw new SqlException(
                SqlStates.DependentObjects,
                $"cannot drop schema {first.Schema} because collation {first.Name} depends on it; use CASCADE to drop that too",
                plan.Offset);
        }

        plan.Notices.AddRange(collations.Select(static one => $"drop cascades to collation {one.Name}"));
        new CollationPlanner(catalog, plan).Drop(collations, cascades);
    }

    private void Change(Identifier name, bool exists, string? comment = null) =>
        plan.Add(new Subcommand.OnSchema(catalog.Database.Name, new(name.Text, Existed: !exists, exists) { Comment = comment }));
}
