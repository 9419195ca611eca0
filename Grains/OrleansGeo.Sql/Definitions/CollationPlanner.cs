using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>Plans CREATE COLLATION and DROP COLLATION.</summary>
internal sealed class CollationPlanner(DefinitionCatalog catalog, DefinitionPlan plan)
{
    public void Add(CollationStatement statement)
    {
        if (statement is CreateCollationStatement create)
        {
            Create(create);
            return;
        }

        var drop = (DropCollationStatement)statement;
        Drop([.. drop.Names.Select(name => FindOwn(name, drop.IfExists)).OfType<CollationSpec>().Distinct()], drop.Cascades);
    }

    /// <summary>Drops collations, and with CASCADE their users.</summary>
    public void Drop(List<CollationSpec> collations, bool cascades)
    {
        foreach (var collation in collations)
        {
            var id = ObjectId.OfCollation(collation);
            plan.Losses.AddRange(
                from user in catalog.Objects.DependentsOf(id).Select(static one => one.Record)
                from use in ObjectUses.CollationsIn(user)
                where ObjectId.OfCollation(use.Collation) == id
                select new LostUse($"collation {collation.Name}", cascades, user, new(Record: 0, User: use.User, UserId: use.Id)));
            Change(collation, exists: false);
        }
    }

    private static CollationSpec SpecOf(string schema, string name, CollationOptions options)
    {
        if (options.Version is not (null or IcuOrder.Version))
        {
            throw SqlException.Unsupported($"another version of a collation than {IcuOrder.Version}", options.Offset);
        }

        var collation = Collation.OfIcu(schema, name, options.Locale, options.IsDeterministic);
        if (IcuOrder.LoadFailure is { } why)
        {
            throw new SqlException(SqlStates.WrongObjectState, why);
        }

        return DatabaseCollations.SpecOf(collation);
    }

    private void Create(CreateCollationStatement create)
    {
        var (schema, name) = (QualifiedNames.SchemaOf(catalog.NewNameOf(create.Name)), create.Name.Name);
        var spec = create.Options is { } options ? SpecOf(schema, name.Text, options)
            : DatabaseCollations.SpecOf(Copied(create.Source!)) with { Schema = schema, Name = name.Text };
        if (catalog.FindCollation(schema, name.Text) is not null)
        {
            plan.Skip(create.IfNotExists, new(SqlStates.DuplicateObject, $"collation \"{name.Text}\" already exists", name.Offset));
            return;
        }

        DefinitionPlan.CheckLimit(
            catalog.Database.Collations.Length + 1, DatabaseCollations.CountMax, "a database", "collations", name.Offset);

        Change(spec, exists: true);
    }

    private Collation Copied(TableSyntax source) => CollationResolution.Find(source, catalog) switch
    {
        { Locale: not null } collation => collation,
        null when source.Name.Text == "default" =>
            throw new SqlException(SqlStates.InvalidObjectDefinition, "collation \"default\" cannot be copied", source.Offset),
        _ => throw SqlException.Unsupported("a collation without provider = icu", source.Offset),
    };

    private CollationSpec? FindOwn(TableSyntax name, bool ifExists)
    {
        if (CollationResolution.TryFind(name, catalog, out var collation))
        {
            if (collation is not { IsPredefined: false })
            {
                throw new SqlException(
                    SqlStates.DependentObjects, $"cannot drop collation \"{name.Name.Text}\" because it is predefined", name.Offset);
            }

            return DatabaseCollations.SpecOf(collation);
        }

        plan.Skip(ifExists, CollationResolution.Missing(name, catalog));
        return null;
    }

    private void Change(CollationSpec collation, bool exists) => plan.Add(new Subcommand.OnSchema(
        catalog.Database.Name, new(collation.Schema, Existed: !exists, exists) { Collation = collation, KeepsTables = true }));
}
