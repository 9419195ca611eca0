namespace OrleansGeo.Expressions;

/// <summary>The functions that describe the objects of the system tables.</summary>
internal static class CatalogFunctions
{
    private const FunctionTraits ReadsDefinitions = FunctionTraits.ReadsDefinitions;

    public static ISystemCatalog CatalogOf(EvaluationContext context) =>
        context.Catalog ?? throw SqlException.Unsupported("the name or definition of a relation in this place");

    public static void AddTo(FunctionCatalog catalog)
    {
        var (oid, text) = (SqlType.Oid, SqlType.Text);
        catalog.Add("format_type", [oid, SqlType.Integer], text, FormatType, FunctionTraits.AcceptsNulls);
        catalog.Add("pg_type_is_visible", [oid], SqlType.Boolean, IsTypeVisible);
        catalog.Add("quote_ident", text, text, name => SqlValue.Text(Identifiers.Quote(name.AsText)));
        catalog.Add("quote_literal", text, text, value => SqlValue.Text(LiteralOf(value.AsText)));
        catalog.Add("quote_literal", [SqlType.AnyElement], text, QuoteValue, FunctionTraits.Stable);
        AddDefinitions(catalog);
        AddIndexMethods(catalog);
        RoutineFunctions.AddTo(catalog);
        PrivilegeFunctions.AddTo(catalog);
        RelationFunctions.AddTo(catalog);
        TriggerFunctions.AddTo(catalog);
        TypeLimits.AddTo(catalog);
        AddAbsentObjects(catalog);
    }

    /// <summary>Returns the relation that a text names; null if there is none.</summary>
    public static SqlValue ToRegClass(ISystemCatalog known, string text)
    {
        try
        {
            return known.FindRelation(text) is { } oid ? SqlValue.Object(known.NameOfRelation(oid)!, oid) : default;
        }
        catch (SqlException missing) when (missing.State == SqlStates.UndefinedSchema)
        {
            return default;
        }
    }

    /// <summary>Returns the name of an enum, a domain or an array of one; null for any other oid.</summary>
    /// <exception cref="SqlException">Only a catalog can tell, and the context has none. So no plan keeps the result.</exception>
    public static string? NameOfDefinedType(long oid, EvaluationContext context) =>
        TypeIdentity.IsPossible(oid) ? CatalogOf(context).NameOfType(oid) : null;

    private static SqlValue IsTypeVisible(Invocation call)
    {
        var oid = call[0].AsInt64;
        if (!TypeIdentity.IsPossible(oid))
        {
            return BuiltInObjects.FindType(oid) is null && PseudoTypes.NameOf(oid) is null ? default : SqlValue.True;
        }

        return CatalogOf(call.Context).IsTypeVisible(oid) is { } visible ? SqlValue.Boolean(visible) : default;
    }

    private static void AddDefinitions(FunctionCatalog catalog)
    {
        var (oid, text, flag) = (SqlType.Oid, SqlType.Text, SqlType.Boolean);
        Add("to_regclass", [text], SqlType.RegClass, (known, call) => ToRegClass(known, call[0].AsText));
        Add("to_regnamespace", [text], SqlType.RegNamespace, (_, call) => RegNamespaceBehavior.TryFind(call[0].AsText, call.Context));
        Add("to_regtype", [text], SqlType.RegType, (_, call) => RegTypeBehavior.TryFind(call[0].AsText, call.Context));
        Add("pg_get_serial_sequence", [text, text], text,
            (known, call) => SqlValue.Text(known.NameOfOwnedSequence(call[0].AsText, call[1].AsText)));
        Add("pg_my_temp_schema", [], oid,
            (known, _) => SqlValue.Int64(known.Schemas.FirstOrDefault(one => one.Name == known.Path.Temporary)?.Oid ?? 0));
        Add("pg_is_other_temp_schema", [oid], flag, (_, _) => SqlValue.Boolean(false));
        Add("pg_table_is_visible", [oid], flag,
            (known, call) => known.IsVisible(call[0].AsInt64) is { } visible ? SqlValue.Boolean(visible) : default);
        Add("pg_collation_is_visible", [oid], flag,
            (known, call) => known.IsCollationVisible(call[0].AsInt64) is { } visible ? SqlValue.Boolean(visible) : default);
        Add("pg_get_indexdef", [oid], text, (known, call) => SqlValue.Text(known.DescribeIndex(call[0].AsInt64, 0, isPretty: false)));
        Add("pg_get_indexdef", [oid, SqlType.Integer, flag], text,
            (known, call) => SqlValue.Text(known.DescribeIndex(call[0].AsInt64, call[1].AsInt64, call[2].IsTrue)));
        Add("pg_get_constraintdef", [oid], text,
            (known, call) => SqlValue.Text(known.DescribeConstraint(call[0].AsInt64, isPretty: false)));
        Add("pg_get_constraintdef", [oid, flag], text,
            (known, call) => SqlValue.Text(known.DescribeConstraint(call[0].AsInt64, call[1].IsTrue)));
        Add("shobj_description", [oid, SqlType.Identifier], text,
            (known, call) => SqlValue.Text(call[1].AsText == "pg_database" ? known.CommentOfDatabase(call[0].AsInt64) : null));
        Add("obj_description", [oid], text, (known, call) => SqlValue.Text(known.CommentOf(call[0].AsInt64, 0, table: null)));
        Add("obj_description", [oid, SqlType.Identifier], text,
            (known, call) => SqlValue.Text(known.CommentOf(call[0].AsInt64, 0, call[1].AsText)));
        Add("col_description", [oid, SqlType.Integer], text,
            (known, call) => SqlValue.Text(known.CommentOf(call[0].AsInt64, call[1].AsInt64, "pg_class")));
        Add("has_database_privilege", [text, text], flag, (known, call) =>
        {
            SqlException.UnsupportedIf(
                !call[1].AsText.Equals("connect", StringComparison.OrdinalIgnoreCase), "a privilege other than CONNECT");
            return SqlValue.Boolean(known.ListsDatabase(call[0].AsText));
        });

        // The system tables have the text of an expression where PostgreSQL has its tree.
        catalog.Add("pg_get_expr", [text, oid], text, call => call[0]);
        catalog.Add("pg_get_expr", [text, oid, flag], text, call => call[0]);

        void Add(string name, ImmutableArray<SqlType> parameters, SqlType result, Func<ISystemCatalog, Invocation, SqlValue> body) =>
            catalog.Add(name, parameters, result, call => body(CatalogOf(call.Context), call), ReadsDefinitions);
    }

    // Only btree has indexes. The properties of an index or a column are null for a method.
    private static void AddIndexMethods(FunctionCatalog catalog) => catalog.Add(
        "pg_indexam_has_property", [SqlType.Oid, SqlType.Text], SqlType.Boolean,
        call => call[0].AsInt64 != BuiltInObjects.BtreeOid ? default : call[1].AsText.ToLowerInvariant() switch
        {
            "can_order" or "can_unique" or "can_multi_col" or "can_include" => SqlValue.True,
            "can_exclude" => SqlValue.False,
            _ => default,
        },
        FunctionTraits.Stable);

    // No database has statistics objects, publications or partitioned tables.
    private static void AddAbsentObjects(FunctionCatalog catalog)
    {
        catalog.Add("pg_get_statisticsobjdef_columns", [SqlType.Oid], SqlType.Text, _ => SqlValue.Null, FunctionTraits.Stable);
        foreach (var (function, parameters) in new (string, ImmutableArray<SqlType>)[]
        {
            ("pg_relation_is_publishable", [SqlType.RegClass]),
            ("pg_is_in_recovery", []), // No node is a standby. Drivers with several hosts ask for this.
        })
        {
            catalog.Add(function, parameters, SqlType.Boolean, _ => SqlValue.False, FunctionTraits.Stable);
        }

        catalog.AddTable("pg_partition_ancestors", [SqlType.RegClass], SqlType.RegClass, _ => [], "relid");
    }

    // A backslash has the same meaning in an escape string, whatever standard_conforming_strings is.
    public static string LiteralOf(string text)
    {
        ValueLimits.CheckLength((long)text.Length + text.Count(static c => c is '\'' or '\\'));
        return $"{(text.Contains('\\') ? "E" : "")}{Identifiers.QuoteText(text.Replace("\\", "\\\\", StringComparison.Ordinal))}";
    }

    // The cast of a boolean to text differs from its output.
    private static SqlValue QuoteValue(Invocation call) => SqlValue.Text(LiteralOf(call.TypeOf(0).Kind == TypeKind.Boolean
        ? call[0].IsTrue ? "true" : "false"
        : call.TypeOf(0).Format(call[0], call.Context)));

    private static SqlValue FormatType(Invocation call) => call[0].IsNull ? default
        : NameOfType(call) is var name && call.Context.Catalog is { } known ? SqlValue.Text(known.InWritten(name))
        : SqlValue.Text(name);

    // The name "character" would mean char(1), so a column without a length shows "bpchar".
    private static string NameOfType(Invocation call) =>
        call[1].AsInt64 < -1 && call.Context.Catalog?.DescribeNotedType(call[1].AsInt64) is { } noted ? noted
        : (PseudoTypes.NameOf(call[0].AsInt64) ?? NameOfDefinedType(call[0].AsInt64, call.Context)) is { } name ? name
        : BuiltInObjects.FindType(call[0].AsInt64) is not { } known ? call[0].AsInt64 == 0 ? "-" : "???"
        : call[1].IsNull ? known.Display
        : WireTypes.WithModifier(known.Type, (int)call[1].AsInt64) is { HasModifiers: true } modified ? modified.ToString()
        : (known.Type.Element ?? known.Type).Kind == TypeKind.Char ? known.Display.Replace("character", "bpchar")
        : known.Display;
}
