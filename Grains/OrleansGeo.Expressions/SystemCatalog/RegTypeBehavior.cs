namespace OrleansGeo.Expressions;

/// <summary>A type as a value. The value is its oid. That of an enum or domain keeps its name, as a regclass does.</summary>
internal sealed class RegTypeBehavior() : NamedOidBehavior(SqlType.RegType)
{
    /// <summary>Returns the type that a text names; null if there is none.</summary>
    public static SqlValue TryFind(string text, EvaluationContext context)
    {
        var written = WrittenType.Parse(text);
        try
        {
            return Find(written, context);
        }
        catch (SqlException missing) when (missing.State == SqlStates.UndefinedObject)
        {
            SqlException.UnsupportedIf(
                !CatalogFunctions.ToRegClass(CatalogFunctions.CatalogOf(context), written.QualifiedName).IsNull, "the row type of a table");
            return default;
        }
    }

    public static SqlValue ValueOf(long oid, EvaluationContext context) =>
        CatalogFunctions.NameOfDefinedType(oid, context) is { } name ? SqlValue.Object(name, oid) : SqlValue.Int64(oid);

    public override SqlValue FromOid(long oid, EvaluationContext context) => ValueOf(oid, context);

    public override void Encode(CodecWriter writer, SqlValue value) => SqlType.RegNamespace.Behavior.Encode(writer, value);

    public override SqlValue Decode(ref CodecReader reader) => SqlType.RegNamespace.Behavior.Decode(ref reader);

    protected override SqlValue Find(string text, EvaluationContext context) => Find(WrittenType.Parse(text), context);

    protected override string? NameOf(SqlValue value) => value.Reference as string
        ?? BuiltInObjects.FindType(value.AsInt64)?.Display ?? PseudoTypes.NameOf(value.AsInt64);

    private static SqlValue Find(WrittenType written, EvaluationContext context)
    {
        try
        {
            return SqlValue.Int64(OidOf(written));
        }
        catch (SqlException missing) when (missing.State == SqlStates.UndefinedObject
            && context.Catalog?.FindType(written.Schema, written.Name) is { Definition: { } defined } type)
        {
            return ValueOf(written.IsArray ? defined.Identity.ArrayOid : TypeNames.DeclaredOid(type), context);
        }
    }

    private static long OidOf(WrittenType written)
    {
        if (written.Schema is { } schema and not BuiltInObjects.CatalogSchema)
        {
            throw schema == BuiltInObjects.InformationSchema ? SqlException.Unsupported($"a type of {schema}")
                : Missing($"{schema}.{written.Name}");
        }

        if (written is { IsArray: false, Modifiers: [] } && PseudoTypes.Find(written.Name) is { } pseudo)
        {
            return pseudo.Oid;
        }

        var type = TypeNames.Find(written.IsExact ? NameOfExact(written.Name) : written.Name, written.Modifiers.AsSpan());
        if (!written.IsArray)
        {
            return TypeNames.Oid(type);
        }

        if (type.IsVector)
        {
            throw SqlException.Unsupported($"an array of {written.Name}");
        }

        if (type.Element is null && TypeNames.Oid(type.ToArray()) is > 0 and var oid)
        {
            return oid;
        }

        throw Missing($"{written.Name}[]");
    }

    // An exact name is one of pg_type. So "char" is not the keyword, and "integer" does not exist.
    private static string NameOfExact(string name) => TypeNames.FindByShortName(name) switch
    {
        { } type => TypeNames.Display(type),
        null when name is ['_', ..] or "int2vector" or "oidvector" || TypeNames.IsUnsupported(name) => name,
        null => throw Missing(name),
    };

    private static SqlException Missing(string name) => new(SqlStates.UndefinedObject, $"type \"{name}\" does not exist");
}
