using Microsoft.EntityFrameworkCore;

namespace OrleansGeo.PostgresClients;

/// <summary>Entity Framework Core with MapEnum of Npgsql, which sends labels in the binary format and with their oids.</summary>
internal static class EnumSteps
{
    private enum Mood
    {
        Sad,
        VeryHappy,
    }

    public static async Task RunAsync(Database database)
    {
        await using var diary = new Diary(database);
        await diary.Database.EnsureCreatedAsync();
        diary.AddRange(new Day(1, Mood.VeryHappy, [Mood.Sad, Mood.VeryHappy]), new Day(2, Mood.Sad, []));
        await diary.SaveChangesAsync();

        List<Mood> sought = [Mood.VeryHappy];
        var found = await diary.Set<Day>().AsNoTracking().SingleAsync(day => sought.Contains(day.Mood) && day.Mood != Mood.Sad);

        Assert.Equal([Mood.Sad, Mood.VeryHappy], found.Hours);
        Assert.Equal("very_happy", await database.ExecuteAsync("""SELECT "Mood"::text FROM "Day" WHERE "Id" = 1"""));
    }

    private sealed record Day(int Id, Mood Mood, Mood[] Hours);

    private sealed class Diary(Database database) : DbContext
    {
        protected override void OnConfiguring(DbContextOptionsBuilder optionsBuilder) =>
            optionsBuilder.UseNpgsql(database.ConnectionString, static npgsql => npgsql.MapEnum<Mood>("mood"));

        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.Entity<Day>();
    }
}
