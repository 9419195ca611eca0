namespace OrleansGeo.Testing;

/// <summary>The PostgreSQL server of a test class. GEO_SQL_REFERENCE can have the connection string of a running one.</summary>
public class ReferenceServer : IDisposable
{
    private PostgresServer? _started;

    /// <summary>Returns the connection string. It skips the test if PostgreSQL is not installed.</summary>
    public string Connect()
    {
        if (Environment.GetEnvironmentVariable("GEO_SQL_REFERENCE") is { } given)
        {
            return given;
        }

        Assert.SkipWhen(PostgresServer.Missing is not null, PostgresServer.Missing ?? "");
        return (_started ??= PostgresServer.Start()).ConnectionString;
    }

    public void Dispose()
    {
        _started?.Dispose();
        GC.SuppressFinalize(this);
    }
}
