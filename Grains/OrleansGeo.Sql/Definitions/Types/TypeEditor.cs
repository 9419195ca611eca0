using OrleansGeo.Requests;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>Creates and changes the record of an enum or domain. The catalog then updates the columns that have it.</summary>
internal sealed class TypeEditor(DefinitionCatalog catalog, EvaluationContext context, DefinitionPlan plan)
{
    // The rest is for longer names of the type and of those that it is based on.
    private const int DefinitionCharsMax = GeoLimits.ExpressionBytesMax / 4 * 3;

    public DefinitionCatalog Catalog => catalog;

    public EvaluationContext Context => context;

    public DefinitionPlan Plan => plan;

    public static SqlException Exists(Identifier name) =>
        new(SqlStates.DuplicateObject, $"type \"{name.Text}\" already exists", name.Offset);

    /// <summary>Returns the record of the enum or domain that a name means, or null.</summary>
    /// <exception cref="SqlException">It means another type.</exception>
    public static TableDescriptor? Find(DefinitionCatalog catalog, TableSyntax name, bool needsDomain)
    {
        var record = catalog.Path.For(name.Schema?.Text).Select(schema => QualifiedNames.Join(schema, name.Name.Text))
            .Select(one => catalog.RecordOfType(one) ?? (catalog.HasTable(one) ? catalog.InfoOf(one) : null))
            .FirstOrDefault(static one => one is not null && !SequenceObjects.Is(one.Spec));
        var isBuiltIn = name.Schema is null or { Text: BuiltInObjects.CatalogSchema } && TypeNames.IsBuiltIn(name.Name.Text);
        if (record is null && !isBuiltIn)
        {
            return null;
        }

        var type = isBuiltIn ? null : TypeRecords.Of(record);
        if (needsDomain && type is not DomainType)
        {
            throw new SqlException(SqlStates.WrongObjectType, $"\"{name.Name.Text}\" is not a domain", name.Offset);
        }

        if (type is null)
        {
            throw SqlException.Unsupported("a change of a built-in type or of a row type", name.Offset);
        }

        return record;
    }

    public static SqlException Missing(DefinitionCatalog catalog, TableSyntax name) => catalog.CheckQualifier(name.Schema)
        ?? new(SqlStates.UndefinedObject, $"type \"{name.Name.Text}\" does not exist", name.Offset);

    /// <summary>Returns the identity of a new type, which has no oid yet.</summary>
    public TypeIdentity IdentityOf(TableSyntax name) =>
        new(QualifiedNames.SchemaOf(StoredNameOf(catalog.NewNameOf(name))), name.Name.Text, Oid: 0);

    public void Create(DefinedType type)
    {
        var name = StoredNameOf(QualifiedNames.Join(type.Identity.Schema, type.Identity.Name));
        var record = TemporarySpecs.NearConnection(TypeRecords.TableOf(name, AsStored(type)), catalog, context);
        plan.Add(new Subcommand.OnTable(new CreateTable(catalog.Database.Name, record)));
    }

    public void Redefine(TableDescriptor record, DefinedType next) => Redefine(record, TypeRecords.With(record.Spec, AsStored(next)));

    public void Redefine(TableDescriptor record, TableSpec next, string action = "changeType") =>
        plan.Add(new Subcommand.OnDefinition(new(record, next), action));

    public void Rename(TableDescriptor record, string name) =>
        new AlterTablePlanner(new(new(catalog, record.Spec, context), plan)).Rename(StoredNameOf(name));

    /// <summary>Returns a type in the format that all nodes of the cluster can read.</summary>
    public DefinedType AsStored(DefinedType type)
    {
        if (type.Declaration.Length > DefinitionCharsMax)
        {
            throw new SqlException(
                SqlStates.LimitExceeded, $"the definition of a type can have at most {DefinitionCharsMax} characters", plan.Offset);
        }

        // The text lacks the id of a temporary type.
        var isOnlyText = catalog.Version < ClusterVersion.Fourth && !TemporaryNames.IsSchema(type.Identity.Schema);
        return type.With(type.Identity, isOnlyText);
    }

    // Fails unless a type can get the name.
    private string StoredNameOf(string name)
    {
        if (catalog.RecordOfType(name) is not null || (catalog.HasTable(name) && !catalog.HasSequence(name)))
        {
            throw Exists(new(QualifiedNames.LocalOf(name), IsQuoted: true, plan.Offset));
        }

        // A serial gets a record with its name when it is detached.
        var isOfSequence = catalog.HasSequence(name) || catalog.SerialOf(name) is not null;
        var looksBeside = RowlessObjects.NameInSql(RowlessObjects.TableOf(name, RecordKind.Type)) != name;
        return isOfSequence || looksBeside ? RowlessObjects.BesideSequence(name) : name;
    }
}
