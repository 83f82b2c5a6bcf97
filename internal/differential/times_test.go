package differential

func timeGenerators() []generator { return nil }

func timeDifferences() []difference { return nil }
