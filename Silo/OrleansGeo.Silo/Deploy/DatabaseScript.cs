using System.Security.Cryptography;
using System.Text;

namespace OrleansGeo.Silo.Deploy;

/// <summary>
/// The SQL that creates the roles and the database of a cluster on a PostgreSQL server. It has the hash of the password that PostgreSQL
/// stores (SCRAM-SHA-256, RFC 5802), and not the password.
/// </summary>
internal static class DatabaseScript
{
    private const int Iterations = 4096;
    private const int SaltBytes = 16;

    /// <summary>Returns the script for psql.</summary>
    public static string Of(PostgresDescription database, string password) =>
        $"""
        -- Creates the role and the database for the membership of an OrleansGeo cluster, on PostgreSQL 13 or newer. It can be run again.
        \set ON_ERROR_STOP on
        SELECT 'CREATE ROLE "{database.User}"'
            WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = '{database.User}') \gexec
        ALTER ROLE "{database.User}" WITH LOGIN PASSWORD '{HashOf(password)}';
        SELECT 'CREATE DATABASE "{database.Database}"'
            WHERE NOT EXISTS (SELECT FROM pg_database WHERE datname = '{database.Database}') \gexec
        REVOKE ALL ON DATABASE "{database.Database}" FROM PUBLIC;
        GRANT CONNECT ON DATABASE "{database.Database}" TO "{database.User}";

        -- 'geo-silo init' creates the tables with this role. Since PostgreSQL 15 a role needs a right for that.
        \connect "{database.Database}"
        REVOKE ALL ON SCHEMA public FROM PUBLIC;
        GRANT USAGE, CREATE ON SCHEMA public TO "{database.User}";

        """;

    /// <summary>Returns the script for the role of clients. The role cannot read the cluster file, which has a secret.</summary>
    /// <param name="database">The database with the role of the silos.</param>
    /// <param name="password">The password of the clients.</param>
    /// <param name="isOnly">True if the cluster has no other database.</param>
    public static string OfClients(PostgresDescription database, string password, bool isOnly)
    {
        var role = database.ForClients().User;
        return $"""
            -- Creates a role that can only list the gateways of an OrleansGeo cluster. Run it after 'geo-silo init'. It can be run again.
            \set ON_ERROR_STOP on
            SELECT 'CREATE ROLE "{role}"' WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = '{role}') \gexec
            ALTER ROLE "{role}" WITH LOGIN PASSWORD '{HashOf(password)}';

            -- Clients must not take the connections that silos need.
            SELECT 'ALTER ROLE "{role}" CONNECTION LIMIT ' || current_setting('max_connections')::integer / 2 \gexec
            GRANT CONNECT ON DATABASE "{database.Database}" TO "{role}";

            -- The tables belong to the role of the silos. To grant rights on them, a user must have this role or be a superuser.
            SELECT 'GRANT "{database.User}" TO CURRENT_USER' WHERE NOT pg_has_role('{database.User}', 'USAGE') \gexec
            \connect "{database.Database}"
            GRANT USAGE ON SCHEMA public TO "{role}";
            GRANT SELECT ON {(isOnly ? "orleansquery, geo_silos" : "geo_membership_register")} TO "{role}";

            """;
    }

    // The salt depends on the password, which is random, so that the script changes only with the password.
    private static string HashOf(string password)
    {
        var secret = Encoding.UTF8.GetBytes(password);
        var salt = HMACSHA256.HashData(secret, "salt"u8)[..SaltBytes];
        var salted = Rfc2898DeriveBytes.Pbkdf2(secret, salt, Iterations, HashAlgorithmName.SHA256, SHA256.HashSizeInBytes);
        var stored = SHA256.HashData(HMACSHA256.HashData(salted, "Client Key"u8));
        var server = HMACSHA256.HashData(salted, "Server Key"u8);
        return $"SCRAM-SHA-256${Iterations}:{Convert.ToBase64String(salt)}"
            + $"${Convert.ToBase64String(stored)}:{Convert.ToBase64String(server)}";
    }
}
