using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Catalog;

/// <summary>The tables of pg_catalog that describe the server: its databases, and the objects that all of them have.</summary>
internal static class ServerTables
{
    public const long HeapOid = 2;

    private const long Role = BuiltInObjects.RoleOid;
    private const long DatabasesOid = 1262;
    private const long TablespaceOid = 1663;
    private const string Locale = "C.utf8";

    public static SystemTable[] Create() =>
    [
        .. TypeTables.Create(), Databases(), DatabaseSettings(), DatabaseComments(), Roles(), Users(), Settings(),
        CatalogCollations.CreateTable(),
        Named("nspname", 2615, "pg_namespace", "oid:oid nspname:name nspowner:oid nspacl:_text")
            .WithCatalog("nspowner", static (schema, catalog) => IsDumpedPublic(schema, catalog) ? DumpCatalog.DatabaseOwnerOid : Role)
            .WithCatalog("nspacl", static (schema, catalog) => IsDumpedPublic(schema, catalog) ? DumpCatalog.PublicPrivileges : null)
            .Of(static catalog => catalog.Schemas),
        Named("amname", 2601, "pg_am", "oid:oid amname:name amhandler:regproc amtype:char")
            .With("amtype", static method => method.Oid == HeapOid ? 't' : 'i')
            .Of([new(HeapOid, "heap"), new(BuiltInObjects.BtreeOid, "btree")]),
        Named("spcname", 1213, "pg_tablespace", """
            oid:oid spcname:name spcowner:oid spcacl spcoptions:_text
            """)
            .WithConstant(Role, "spcowner").Of([new(TablespaceOid, "pg_default")]),
    ];

    private static SystemTableBuilder<BuiltInObject> Named(string nameColumn, long oid, string name, string columns) =>
        new SystemTableBuilder<BuiltInObject>(oid, name, columns)
            .With("oid", static one => one.Oid).With(nameColumn, static one => one.Name);

    private static bool IsDumpedPublic(BuiltInObject schema, CatalogSnapshot catalog) =>
        catalog.IsForDump && schema.Name == QualifiedNames.Public;

    private static string LocaleOf(BuiltInObject database, CatalogSnapshot catalog) => catalog.HasAsciiCase(database.Name) ? "C" : Locale;

    private static SystemTable Databases() =>
        Named("datname", DatabasesOid, "pg_database", """
            oid:oid datname:name datdba:oid encoding:int4 datlocprovider:char datistemplate datallowconn:bool datconnlimit:int4
            datfrozenxid datminmxid:xid dattablespace:oid datcollate datctype daticulocale datcollversion:text datacl:_text
            """)
            .WithConstant(Role, "datdba").WithConstant(BuiltInObjects.Utf8, "encoding").WithConstant('c', "datlocprovider")
            .WithConstant(true, "datallowconn").WithConstant(-1, "datconnlimit").WithConstant(TablespaceOid, "dattablespace")
            .WithCatalog("datcollate", LocaleOf).WithCatalog("datctype", LocaleOf)
            .Of(static catalog => catalog.Databases);

    private static SystemTable DatabaseSettings() =>
        new SystemTableBuilder<(long Oid, DatabaseSpec Spec)>(2964, "pg_db_role_setting", "setdatabase setrole:oid setconfig:_text")
            .With("setdatabase", static one => one.Oid).WithConstant(0L, "setrole")
            .With("setconfig", static one => one.Spec.SessionDefaults.Select(
                static setting => $"{SessionSettings.DisplayName(setting.Key)}={setting.Value}"))
            .Of(static catalog => catalog.DatabaseSpecs.Where(static one => !one.Spec.SessionDefaults.IsEmpty));

    private static SystemTable DatabaseComments() =>
        new SystemTableBuilder<(long Oid, DatabaseSpec Spec)>(2396, "pg_shdescription", "objoid classoid:oid description:text")
            .With("objoid", static one => one.Oid).WithConstant(DatabasesOid, "classoid")
            .With("description", static one => one.Spec.Comment)
            .Of(static catalog => catalog.DatabaseSpecs.Where(static one => one.Spec.Comment is not null));

    private static SystemTable Roles() =>
        new SystemTableBuilder<long>(12000, "pg_roles", """
            rolname:name rolsuper rolinherit rolcreaterole rolcreatedb rolcanlogin rolreplication:bool rolconnlimit:int4 rolpassword:text
            rolvaliduntil:timestamptz rolbypassrls:bool rolconfig:_text oid:oid
            """)
            .With("oid", static oid => oid)
            .WithContext("rolname", static (oid, context) => oid == Role ? context.User : DumpCatalog.DatabaseOwner)
            .WithContext("rolsuper", static (_, context) => CatalogSnapshot.Of(context).IsAdministrator)
            .WithContext("rolcreatedb", static (_, context) => CatalogSnapshot.Of(context).IsAdministrator)
            .WithConstant(true, "rolinherit", "rolcanlogin").WithConstant(-1, "rolconnlimit").WithConstant("********", "rolpassword")
            .OfSession(static context => context.Catalog is CatalogSnapshot { IsForDump: true } ? [Role, DumpCatalog.DatabaseOwnerOid]
                : [Role]);

    private static SystemTable Users() =>
        new SystemTableBuilder<long>(12014, "pg_user", """
            usename:name usesysid:oid usecreatedb usesuper userepl usebypassrls:bool passwd:text valuntil:timestamptz useconfig:_text
            """)
            .With("usesysid", static oid => oid)
            .WithContext("usename", static (_, context) => context.User)
            .WithCatalog("usecreatedb", static (_, catalog) => catalog.IsAdministrator)
            .WithCatalog("usesuper", static (_, catalog) => catalog.IsAdministrator)
            .WithConstant("********", "passwd")
            .Of([Role]);

    // A query may run on another node, which does not know the cost of the last one.
    private static SystemTable Settings() =>
        new SystemTableBuilder<Setting>(12104, "pg_settings", """
            name setting unit category short_desc extra_desc context vartype source min_val max_val:text enumvals:_text boot_val reset_val
            sourcefile:text sourceline:int4 pending_restart:bool
            """)
            .With("name", static setting => setting.Name)
            .WithContext("setting", static (setting, context) =>
                setting.WithoutUnit(context.Session?.SettingOf(setting.Name) ?? setting.Default))
            .With("unit", static setting => setting.IsDuration ? "ms" : null)
            .With("context", static setting => setting.Read is null ? "internal" : "user")
            .With("boot_val", static setting => setting.WithoutUnit(setting.Default))
            .WithConstant(null, "sourceline")
            .Of(SessionSettings.All.Where(static setting => setting.Name != SessionSettings.RoundTrips));
}
