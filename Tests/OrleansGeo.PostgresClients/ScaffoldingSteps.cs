using System.Reflection;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Design;
using Microsoft.EntityFrameworkCore.Scaffolding;
using Microsoft.Extensions.DependencyInjection;

namespace OrleansGeo.PostgresClients;

/// <summary>The scaffolder behind <c>dotnet ef dbcontext scaffold</c> writes the model of a database.</summary>
internal static class ScaffoldingSteps
{
    private static readonly string[] s_expected =
    [
        "public virtual ICollection<Stay> Stays", "public List<string>? Guests", """.ToTable("stays", "billing")""",
        """.HasName("rooms_pkey")""", """e => e.Label, "rooms_label_key").IsUnique()""", ".HasMaxLength(9)",
        """.HasComment("on the door")""", ".UseIdentityAlwaysColumn()", ".HasPrecision(7, 2)", """.HasDefaultValueSql("now()")""",
        ".IsDescending(false, true)", ".OnDelete(DeleteBehavior.Cascade)", """.HasSequence("tickets").IncrementsBy(10)""",
    ];

    public static async Task RunAsync(Database database)
    {
        await database.ExecuteAsync("""
            CREATE SCHEMA billing;
            CREATE SEQUENCE tickets INCREMENT 10;
            CREATE TABLE rooms (id serial PRIMARY KEY, label varchar(9) NOT NULL UNIQUE);
            COMMENT ON COLUMN rooms.label IS 'on the door';
            CREATE TABLE billing.stays (
                id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, room_id int REFERENCES rooms ON DELETE CASCADE,
                price numeric(7,2), since timestamptz DEFAULT now(), guests text[]);
            CREATE INDEX ON billing.stays (room_id, since DESC)
            """);

        await using var services = DesignServices();
        var model = services.GetRequiredService<IReverseEngineerScaffolder>().ScaffoldModel(
            database.ConnectionString, new(), new(),
            new() { ContextName = "Inn", ModelNamespace = "Inns", UseNullableReferenceTypes = true, SuppressOnConfiguring = true });

        Assert.Equal(["Room.cs", "Stay.cs"], model.AdditionalFiles.Select(static file => file.Path));
        var code = string.Concat(model.AdditionalFiles.Append(model.ContextFile).Select(static file => file.Code));
        Assert.All(s_expected, part => Assert.True(code.Contains(part, StringComparison.Ordinal), code));
    }

    // The tool finds the services of a provider by this attribute too.
    private static ServiceProvider DesignServices()
    {
        var provider = typeof(NpgsqlDbContextOptionsBuilderExtensions).Assembly;
        var type = provider.GetType(provider.GetCustomAttribute<DesignTimeProviderServicesAttribute>()!.TypeName, throwOnError: true)!;
        var services = new ServiceCollection();
        ((IDesignTimeServices)Activator.CreateInstance(type)!).ConfigureDesignTimeServices(services);
        return services.AddEntityFrameworkDesignTimeServices().BuildServiceProvider();
    }
}
