namespace OrleansGeo.Expressions;

/// <summary>The functions about privileges. The only role stands for the caller, and has the rights of its key.</summary>
internal static class PrivilegeFunctions
{
    private const string GrantOption = " with grant option";

    // Clients ask for these predefined roles of PostgreSQL.
    private static readonly string[] s_predefined = ["pg_monitor", "pg_read_all_settings", "pg_read_all_stats", "pg_signal_backend"];

    public static void AddTo(FunctionCatalog catalog)
    {
        var (oid, name, text) = (SqlType.Oid, SqlType.Identifier, SqlType.Text);
        catalog.Add("acldefault", [SqlType.Letter, oid], text.ToArray(), DefaultOf, FunctionTraits.ReadsSession);
        foreach (var user in (SqlType[][])[[], [name], [oid]])
        {
            foreach (var (schema, role) in new[] { (text, name), (oid, oid) })
            {
                catalog.Add(
                    "has_schema_privilege", [.. user, schema, text], SqlType.Boolean, HasOnSchema, FunctionTraits.ReadsDefinitions);
                catalog.Add("pg_has_role", [.. user, role, text], SqlType.Boolean, HasRole, FunctionTraits.ReadsSession);
            }
        }
    }

    // An item is the role that has the privileges, or nothing for all roles, then their letters, and the role that has given them.
    private static SqlValue DefaultOf(Invocation call)
    {
        var (ofAll, ofOwner) = call[0].AsText switch
        {
            "c" => ("", ""),
            "r" => ("", "arwdDxt"),
            "s" => ("", "rwU"),
            "d" => ("Tc", "CTc"),
            "f" => ("X", "X"),
            "l" or "T" => ("U", "U"),
            "L" => ("", "rw"),
            "n" => ("", "UC"),
            "p" => ("", "sA"),
            "t" => ("", "C"),
            "F" or "S" => ("", "U"),
            var other => throw new SqlException(SqlStates.InvalidParameterValue, $"unrecognized object type abbreviation: {other}"),
        };
        var user = call[1].AsInt64 == BuiltInObjects.RoleOid ? call.Context.User : $"{call[1].AsInt64}";
        user = user.All(static c => char.IsAsciiLetterOrDigit(c) || c == '_') ? user : QuotedNames.Quote(user);
        string[] items = [.. ofAll is "" ? [] : new[] { $"={ofAll}" }, .. ofOwner is "" ? [] : new[] { $"{user}={ofOwner}" }];
        return SqlValue.Array([.. items.Select(item => SqlValue.Text($"{item}/{user}"))]);
    }

    private static SqlValue HasOnSchema(Invocation call)
    {
        var (catalog, schema) = (CatalogFunctions.CatalogOf(call.Context), call.Count - 2);
        var privileges = PrivilegesOf(call, "usage", "create");
        if (call.TypeOf(schema) == SqlType.Oid && catalog.Schemas.All(one => one.Oid != call[schema].AsInt64))
        {
            return default;
        }

        if (call.TypeOf(schema).IsString && catalog.Schemas.All(one => one.Name != call[schema].AsText))
        {
            throw new SqlException(SqlStates.UndefinedSchema, $"schema \"{ValueLimits.Excerpt(call[schema].AsText)}\" does not exist");
        }

        return SqlValue.Boolean(privileges.Contains("usage") || catalog.MayDefine);
    }

    private static SqlValue HasRole(Invocation call)
    {
        var role = call.Count - 2;
        PrivilegesOf(call, "usage", "member");
        if (IsCaller(call, role))
        {
            return SqlValue.True;
        }

        if (call.TypeOf(role) != SqlType.Oid && !s_predefined.Contains(call[role].AsText))
        {
            throw OtherRole();
        }

        return SqlValue.Boolean(CatalogFunctions.CatalogOf(call.Context).IsAdministrator);
    }

    // The last argument lists them. Of three arguments, the first is the role that may have them.
    private static string[] PrivilegesOf(Invocation call, params string[] known)
    {
        var listed = call[call.Count - 1].AsText.ToLowerInvariant().Split(',', StringSplitOptions.TrimEntries);
        if (call.Count == 3 && !IsCaller(call, 0))
        {
            throw OtherRole();
        }

        if (Array.Find(listed, one => !known.Contains(one.Replace(GrantOption, ""))) is { } wrong)
        {
            throw new SqlException(SqlStates.InvalidParameterValue, $"unrecognized privilege type: \"{ValueLimits.Excerpt(wrong)}\"");
        }

        return listed;
    }

    private static bool IsCaller(Invocation call, int index) =>
        call.TypeOf(index) == SqlType.Oid ? call[index].AsInt64 == BuiltInObjects.RoleOid : call[index].AsText == call.Context.User;

    private static SqlException OtherRole() => SqlException.Unsupported("another role than the caller");
}
