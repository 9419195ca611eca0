namespace OrleansGeo.Cli.Moving.Source;

/// <summary>The steps by which a user changes the source. A managed service has no <c>ALTER SYSTEM</c>, and has its own names.</summary>
/// <param name="Role">A role that only this service has; null for a server that the user runs.</param>
/// <param name="Place">Where its settings are changed.</param>
/// <param name="LogicalSetting">The setting that makes its log logical, with its value.</param>
internal sealed record SourceService(string? Role, string Place, string LogicalSetting)
{
    private const string RdsRole = "rds_replication";

    private static readonly SourceService[] s_all =
    [
        new(null, "with ALTER SYSTEM", "wal_level = logical"),
        new(RdsRole, "in the parameter group of RDS or Aurora", "rds.logical_replication = 1"),
        new("azure_pg_admin", "in the server parameters of Azure", "wal_level = logical"),
        new("cloudsqlsuperuser", "in the database flags of Cloud SQL", "cloudsql.logical_decoding = on"),
    ];

    /// <summary>An expression whose value is the <see cref="Role"/> of the source.</summary>
    public static string Query { get; } = "(SELECT min(rolname) FROM pg_catalog.pg_roles WHERE rolname IN "
        + $"({SqlText.Literals(s_all.Select(static one => one.Role).OfType<string>())}))";

    /// <summary>A condition that holds if the row of <c>pg_roles</c> for the current user may read the log.</summary>
    public string MayReplicate => "(rolsuper OR rolreplication" + (Role == RdsRole ? $" OR pg_has_role('{RdsRole}', 'USAGE'))" : ")");

    /// <summary>Returns the service that has a role.</summary>
    public static SourceService Of(string? role) => Array.Find(s_all, one => one.Role == role)!;

    /// <summary>Returns the step that changes a setting, given as <c>name = value</c>.</summary>
    public string Set(string setting) => $"set {setting} {Place}";

    /// <summary>Returns the statement that lets a user read the log.</summary>
    public string GrantReplication(string user) =>
        Role == RdsRole ? $"GRANT {RdsRole} TO {QuotedNames.Quote(user)}" : $"ALTER ROLE {QuotedNames.Quote(user)} REPLICATION";
}
