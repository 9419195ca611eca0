using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Catalog;

/// <summary>The default operator classes of btree, one for each type that an index can have.</summary>
internal static class OperatorClasses
{
    private static readonly (int Oid, int Family, SqlType Type)[] s_all =
    [
        .. ScalarTypes.All.Where(static one => one.Ops.Oid != 0).Select(static one => (one.Ops.Oid, one.Ops.Family, new SqlType(one.Kind))),
        (10_069, 3522, new EnumType(new(BuiltInObjects.CatalogSchema, "enum", 3500), []).Type),
    ];

    public static SystemTable Create() =>
        new SystemTableBuilder<(int Oid, int Family, SqlType Type)>(2616, "pg_opclass", """
            oid opcmethod:oid opcname:name opcnamespace opcowner opcfamily opcintype:oid opcdefault:bool opckeytype:oid
            """)
            .With("oid", static one => one.Oid)
            .With("opcname", static one => $"{one.Type.ShortName}_ops")
            .With("opcfamily", static one => (long)one.Family)
            .With("opcintype", static one => TypeNames.Oid(one.Type))
            .WithConstant(BuiltInObjects.BtreeOid, "opcmethod").WithConstant(BuiltInObjects.RoleOid, "opcowner")
            .WithConstant(BuiltInObjects.OidOfSchema(BuiltInObjects.CatalogSchema), "opcnamespace").WithConstant(true, "opcdefault")
            .Of(s_all);

    /// <summary>Returns the class of a column of an index.</summary>
    public static int OidOf(CatalogColumn column) => Find(column.Type).Oid;

    /// <summary>Tells whether an index of the type has this class if it names none.</summary>
    public static bool IsDefault(string name, SqlType type) => Find(type).Type is { } owner && name == $"{owner.ShortName}_ops";

    private static (int Oid, int Family, SqlType Type) Find(SqlType type)
    {
        var kind = type.Kind switch
        {
            TypeKind.VarChar => TypeKind.Text,
            TypeKind.Json => TypeKind.Jsonb,
            TypeKind.Cidr => TypeKind.Inet,
            var other => other,
        };
        return Array.Find(s_all, one => one.Type.Kind == kind);
    }
}
