namespace OrleansGeo.Protocol;

/// <summary>The kinds of the jobs that test all rows of a table for a new constraint.</summary>
internal static class ValidationKinds
{
    public const string ForbidNull = "forbid-null";
    public const string AddCheck = "add-check";
    public const string SetType = "set-type";
    public const string AddForeignKey = "add-foreign-key";
    public const string ValidateForeignKey = "validate-foreign-key";

    public static ImmutableArray<string> All { get; } = [ForbidNull, AddCheck, SetType, AddForeignKey, ValidateForeignKey];

    /// <summary>True if a job has one of the kinds.</summary>
    public static bool Contains(JobState? job) => job is not null && All.Contains(job.Kind);
}
